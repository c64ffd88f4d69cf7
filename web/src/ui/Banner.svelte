<!-- @component The sentence at the top of a screen, which is its h1. The children are paragraphs. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { clock } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import type { Health } from '../lib/services';
  import { holdHeight } from './hold';
  import Shape from './Shape.svelte';
  import Text from './Text.svelte';
  import { healthWords, silence } from './words';

  let { health, title, children, actions }: { health: Health; title: string; children?: Snippet; actions?: Snippet } = $props();
  const id = $props.id();
</script>

<section class="verdict is-{live.stale ? 'down' : health}" aria-labelledby={id} {@attach holdHeight}>
  <div class="verdict-in">
    <Shape health={live.stale ? 'unknown' : health} label={live.stale ? undefined : healthWords[health]} />
    <h1 {id} aria-live="polite" aria-atomic="true">
      <Text text={live.stale ? silence.title(live.name, clock(live.now)) : title} />
    </h1>
    {#if live.stale}
      <p><Text text={silence.last(title)} /></p>
      <p><Text text={live.refusal || silence.advice} /></p>
    {:else}
      {@render children?.()}
    {/if}
    {#if actions}<div class="do">{@render actions()}</div>{/if}
  </div>
</section>

<style>
  /* Room for a problem, so that the page stays in place when one comes. */
  section {
    display: grid;
    align-items: safe center;
    overflow-y: auto;
    padding-block: 0;
    min-height: 106px;
    color: var(--ink);
  }
  .verdict-in {
    padding-block: var(--s4);
  }
  section:global([data-tight]) .verdict-in {
    padding-block: var(--s1);
    font: var(--t-table) / 17px var(--sans);

    h1 {
      font-size: 17px;
      line-height: 22px;
    }
    :global(.h) {
      margin-top: 2px;
    }
  }
  @media (max-width: 1000px) {
    section {
      min-height: 136px;
    }
  }
  @media (max-width: 720px) {
    section {
      min-height: 184px;
    }
  }
  .do:not(:has(:global(*))) {
    display: none;
  }
</style>
