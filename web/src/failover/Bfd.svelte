<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { moment } from '../lib/format';
  import Shape from '../ui/Shape.svelte';
  import { t } from './words';

  let { sessions }: { sessions: Schemas['NeighbourStatus'][] } = $props();
</script>

<section>
  <div class="head"><h2>BFD</h2></div>
  <table class="fixed">
    <thead><tr><th>{t.session}</th><th>{t.neighbour}</th><th>{t.state}</th><th class="n">{t.since}</th></tr></thead>
    <tbody>
      {#each sessions as { name, neighbour, reached, state, since } (name)}
        <tr>
          <td>{name}</td><td class="addr">{neighbour}</td><td><Shape health={reached ? 'up' : 'down'} /> {state}</td><td
            class="n"
          >
            {moment(since)}
          </td>
        </tr>
      {/each}
    </tbody>
  </table>
</section>
