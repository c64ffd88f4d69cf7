<!-- @component Events under their days. With `onask`, it has seconds and a "Why?" for each server that left. -->
<script lang="ts">
  import { clock, day, daysAgo, minute } from '../lib/format';
  import Shape from '../ui/Shape.svelte';
  import Text from '../ui/Text.svelte';
  import { leftPool, type Entry, type Event } from './entries';
  import { t } from './words';

  let { entries, asked, onask }: { entries: Entry[]; asked?: Event; onask?: (event: Event) => void } = $props();
</script>

<ol class={['events', { long: onask }]}>
  {#each entries as { event, text, health }, i (event.seq)}
    {#if daysAgo(event.time) !== daysAgo(entries[i - 1]?.event.time ?? Date.now())}<li class="day">{day(event.time)}</li>{/if}
    <li class={{ asked: event.seq === asked?.seq }}>
      <time datetime={event.time}>{onask ? clock(event.time) : minute(event.time)}</time>
      {#if health}<Shape {health} />{:else}<span></span>{/if}
      <span><Text {text} /></span>
      {#if onask && leftPool(event)}<button class="link" onclick={() => onask(event)}>{t.why}</button>{/if}
    </li>
  {:else}
    <li class="day">{t.none}</li>
  {/each}
</ol>
