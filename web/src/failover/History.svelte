<!-- @component This director's VRRP states, as far back as its events go. -->
<script lang="ts">
  import { allEvents } from '../events/all.svelte';
  import type { Schemas } from '../lib/api';
  import { clock, day } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import { reasonText } from '../lib/reasons';
  import Lanes, { type Lane } from '../ui/Lanes.svelte';
  import Text from '../ui/Text.svelte';
  import { t } from './words';

  let { routers }: { routers: Schemas['RouterStatus'][] } = $props();

  const events = allEvents();
  const changes = $derived(events().filter((event) => event.kind === 'vrrp'));
  const from = $derived(Math.min(...[...changes.map(({ time }) => time), ...routers.map(({ since }) => since)].map(Date.parse)));

  function laneOf({ name, state, since }: Schemas['RouterStatus']): Lane {
    const own = changes.filter((event) => event.instance === name);
    const spans = (own.length ? own : [{ state, time: since }]).flatMap(({ state, time }, i): Lane['spans'] => {
      if (state !== 'MASTER' && state !== 'FAULT') return [];
      const next = own[i + 1];
      return [
        { from: Date.parse(time), to: next ? Date.parse(next.time) : Infinity, look: state === 'MASTER' ? 'master' : 'fault' },
      ];
    });
    return { name, spans };
  }
</script>

<section class="block">
  <div class="head">
    <h2>{t.history(live.name)}</h2>
    <span class="legend">
      <span><i class="k-master"></i>MASTER</span><span><i class="k-backup"></i>BACKUP</span><span>
        <i class="k-fault"></i>FAULT
      </span>
    </span>
  </div>
  <Lanes label={t.history(live.name)} lanes={routers.map(laneOf)} {from} />
  <table class="log fixed">
    <thead>
      <tr><th class="w-200">{t.when}</th><th class="w-128">{t.instance}</th><th class="w-96">{t.became}</th><th>{t.why}</th></tr>
    </thead>
    <tbody>
      {#each changes.slice(-20).reverse() as event (event.seq)}
        <tr>
          <td class="wrap">{day(event.time)} <span class="nowrap">{clock(event.time)}</span></td><td>{event.instance}</td><td>
            <b>{event.state}</b>
          </td><td class="wrap"><Text text={reasonText(event.reason ?? '')} /></td>
        </tr>
      {/each}
    </tbody>
  </table>
</section>
