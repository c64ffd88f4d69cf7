<!-- @component Events under their days. With `onask`, it has seconds and a "Why?" for each server that left. -->
<script lang="ts">
  import { clock, day, daysAgo, minute } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import Shape from '../ui/Shape.svelte';
  import Text from '../ui/Text.svelte';
  import { keyOf, leftPool, type Entry, type Event } from './entries';
  import { t } from './words';

  let { entries, asked, onask }: { entries: Entry[]; asked?: Event; onask?: (event: Event) => void } = $props();
</script>

<ol class={['events', { long: onask }]}>
  {#each entries as { event, text, health }, i (keyOf(event))}
    {const who = $derived([event.by, event.director ?? live.name].find((name) => text.startsWith(`${name} `)) ?? '')}
    {#if daysAgo(event.time) !== daysAgo(entries[i - 1]?.event.time ?? Date.now())}<li class="day">{day(event.time)}</li>{/if}
    <li class={{ asked: asked && keyOf(event) === keyOf(asked) }}>
      <time datetime={event.time}>{onask ? clock(event.time) : minute(event.time)}</time>
      {#if health}<Shape {health} />{:else}<span></span>{/if}
      <span>
        <b>{who}</b><Text text={text.slice(who.length)} />
        {#if event.director && event.director !== who}<span class="aside nowrap">({event.director})</span>{/if}
      </span>
      {#if onask && leftPool(event)}<button class="link" onclick={() => onask(event)}>{t.why}</button>{/if}
    </li>
  {:else}
    <li class="day">{t.none}</li>
  {/each}
</ol>

<style>
  b {
    font-weight: 600;
  }
</style>
