<script lang="ts">
  import { tick, untrack } from 'svelte';
  import { live } from '../lib/live.svelte';
  import { route } from '../lib/route.svelte';
  import { found } from '../lib/table.svelte';
  import Find from '../ui/Find.svelte';
  import Lanes, { type Lane } from '../ui/Lanes.svelte';
  import Pick from '../ui/Pick.svelte';
  import { entriesOf, leftPool, logOf, timeOf, type Event } from './entries';
  import EventList from './EventList.svelte';
  import Why from './Why.svelte';
  import { t } from './words';

  let { events, from }: { events: Event[]; from: number } = $props();

  const pageSize = 100;
  let shown = $state(pageSize);
  let asked = $state.raw(untrack(() => entriesOf(events).find(({ event }) => leftPool(event))?.event));
  let answer: HTMLElement;

  const show = $derived(route.choice('show', ['all', 'health', 'hand', 'log']));
  const all = $derived(entriesOf(events));
  const lists = $derived({
    all,
    health: all.filter(({ health }) => health),
    hand: all.filter(({ event }) => event.by),
    log: logOf(events),
  });
  const label = (list: keyof typeof lists) => `${t[list]} ${lists[list].length}`;
  const entries = $derived(
    found(lists[show], ({ text, events }) => [
      text,
      ...events.flatMap(({ message, reason, director }) => [message, reason, director]),
    ]),
  );

  /** A server that is no longer configured never came back, but it isn't down either. */
  function outage(down: Event): Lane['spans'][number] {
    const back = events.find(
      (e) =>
        timeOf(e) > timeOf(down) &&
        e.kind === 'server' &&
        e.real_server === down.real_server &&
        e.virtual_server === down.virtual_server,
    );
    const lasts = () =>
      live.status?.virtual_servers
        ?.find(({ name }) => name === down.virtual_server)
        ?.real_servers?.some(({ name, alive, standby }) => name === down.real_server && !alive && !standby);
    return { from: timeOf(down), to: !back && untrack(lasts) ? Infinity : timeOf(back ?? down), look: 'bad' };
  }

  const lanes: Lane[] = $derived([
    {
      name: t.down,
      spans: all
        .map(({ event }) => event)
        .filter(leftPool)
        .map(outage),
    },
    { name: t.hand, spans: lists.hand.map(({ event }) => ({ from: timeOf(event), to: timeOf(event), look: 'hand' })) },
  ]);

  async function ask(event: Event) {
    asked = event;
    await tick();
    answer.focus();
  }
</script>

<div class="tools" role="search">
  <Find placeholder={t.find} />
  <Pick
    label={t.show}
    options={{ all: label('all'), health: label('health'), hand: label('hand'), log: t.log }}
    bind:value={() => show, (value) => route.set('show', value)}
  />
</div>
<Lanes label={t.happened} {lanes} {from} />
<div class="split even block-s">
  <section>
    <EventList entries={entries.slice(0, shown)} {asked} onask={ask} />
    {#if entries.length > shown}<button class="btn foot" onclick={() => (shown += pageSize)}>{t.older}</button>{/if}
  </section>
  <section class="why" tabindex="-1" bind:this={answer}>
    {#if asked}<Why {asked} {events} />{/if}
  </section>
</div>

<style>
  .why {
    position: sticky;
    top: var(--s4);
    outline: none;
  }
</style>
