<!-- @component What the director saw around the moment when a server left its pool, in the order of time. -->
<script lang="ts">
  import { clock, minute } from '../lib/format';
  import { reasonText } from '../lib/reasons';
  import Text from '../ui/Text.svelte';
  import { keyOf, machineOf, sentenceOf, timeOf, type Event } from './entries';
  import { t } from './words';

  let { asked, events }: { asked: Event; events: Event[] } = $props();

  const lookBack = 5 * 60_000;
  const machine = $derived(machineOf(asked));
  const inPool = (event: Event) =>
    event.kind === 'server' && event.virtual_server === asked.virtual_server && event.real_server === asked.real_server;
  const related = (event: Event) => machineOf(event) === machine && event.kind !== 'server' && event.state !== 'UP';

  const steps = $derived.by(() => {
    const at = events.findIndex((event) => keyOf(event) === keyOf(asked));
    const recent = events.filter((event, i) => i < at && timeOf(asked) - timeOf(event) < lookBack);
    const sinceUp = recent.slice(recent.findLastIndex(inPool) + 1);
    const before = sinceUp.filter((event) => related(event) || event.kind === 'change').slice(-6);
    const back = events.find((event) => timeOf(event) > timeOf(asked) && inPool(event));
    return [...before, asked, ...(back ? [back] : [])];
  });
</script>

<div class="head"><h2><Text text={t.whyTitle(machine, minute(asked.time))} /></h2></div>
<p class="said"><Text text={reasonText(asked.reason ?? '')} /></p>
<ol class="steps cause">
  {#each steps as event (keyOf(event))}
    {const guess = $derived(event.kind === 'change')}
    <li class={{ guess }}>
      <b>{clock(event.time)}</b>
      <div>
        <Text text={sentenceOf(event)} />
        {#if guess}<span class="muted">{t.perhaps}</span>{/if}
      </div>
    </li>
  {/each}
</ol>
<p class="shell foot">drover checks --why {machine}</p>
