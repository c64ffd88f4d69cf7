<!-- @component One shape for each server. Of more than there is room for, the worst. -->
<script lang="ts">
  import { fitted, type Health } from '../lib/services';
  import Shape from './Shape.svelte';
  import { t } from './words';

  let { servers, room }: { servers: { health: Health }[]; room: number } = $props();
  const all = $derived(servers.map((server) => server.health));
</script>

<span class="herd" role="img" aria-label={t.serve(all.filter((health) => health === 'up').length, all.length)}>
  {#each fitted(all, room) as health, i (i)}<Shape {health} />{/each}
</span>
