<!-- @component Each director's VRRP states, as far back as the events go. -->
<script lang="ts">
  import { allEvents } from '../events/all.svelte';
  import { keyOf, timeOf } from '../events/entries';
  import { isMaster, type Director } from '../lib/directors';
  import { clock, day } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import { reasonText } from '../lib/reasons';
  import Lanes, { type Lane } from '../ui/Lanes.svelte';
  import Text from '../ui/Text.svelte';
  import { t } from './words';

  let { instance }: { instance: string } = $props();

  const events = allEvents();
  const changes = $derived(events().filter((event) => event.kind === 'vrrp'));
  const lanes = $derived(live.directors.filter((director) => director.self || live.status?.directors).map(laneOf));
  const from = $derived(Math.min(Date.parse(live.status?.started ?? ''), ...lanes.flatMap(({ spans }) => spans[0]?.from ?? [])));

  function laneOf({ name, self, routers, silentSince }: Director): Lane {
    const own = changes.filter((event) => event.instance === instance && event.director === (self ? undefined : name));
    const current = routers.filter((router) => router.name === instance).map(({ state, since }) => ({ state, time: since }));
    const states = own.length ? own : current;
    const spans = states.flatMap(({ state, time }, i): Lane['spans'] => {
      const next = own[i + 1];
      const [from, to] = [Date.parse(time), next ? timeOf(next) : Infinity];
      if (state !== 'MASTER') return state === 'FAULT' ? [{ from, to, look: 'fault' }] : [];
      // A MASTER that dies reports nothing. Its time ends with the takeover.
      const died = next ? next.reason === 'it begins' : silentSince;
      const takeover = died && changes.find((event) => event.instance === instance && isMaster(event) && timeOf(event) > from);
      if (!takeover || timeOf(takeover) > to) return [{ from, to, look: 'master' }];
      return [
        { from, to: timeOf(takeover), look: 'master' },
        { from: timeOf(takeover), to, look: 'fault' },
      ];
    });
    return { name, spans, from: states[0] ? Date.parse(states[0].time) : live.now };
  }
</script>

<section class="block">
  <div class="head">
    <h2>{t.history(instance)}</h2>
    <span class="legend">
      <span><i class="k-master"></i>MASTER</span><span><i class="k-backup"></i>BACKUP</span><span>
        <i class="k-fault"></i>FAULT, {t.silent}
      </span>
    </span>
  </div>
  <Lanes label={t.history(instance)} {lanes} {from} />
  <table class="log fixed">
    <thead>
      <tr>
        <th class="w-200">{t.when}</th><th class="w-128">{t.director}</th><th class="w-128 only-wide">{t.instance}</th><th
          class="w-96"
        >
          {t.became}
        </th><th>{t.why}</th>
      </tr>
    </thead>
    <tbody>
      {#each changes.slice(-20).reverse() as event (keyOf(event))}
        <tr>
          <td class="wrap">{day(event.time)} <span class="nowrap">{clock(event.time)}</span></td><td>
            {event.director ?? live.name}
          </td><td class="only-wide">{event.instance}</td><td>
            <b>{event.state}</b>
          </td><td class="wrap"><Text text={reasonText(event.reason ?? '')} /></td>
        </tr>
      {/each}
    </tbody>
  </table>
</section>
