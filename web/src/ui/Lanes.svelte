<!-- @component Stretches of time in named lanes, up to now. -->
<script lang="ts" module>
  export interface Lane {
    name: string;
    /** Nothing is known before this time. */
    from?: number;
    spans: { from: number; to: number; look: 'master' | 'fault' | 'bad' | 'hand' }[];
  }
</script>

<script lang="ts">
  import { scale } from '../lib/history.svelte';
  import { live } from '../lib/live.svelte';
  import TimeAxis from './TimeAxis.svelte';

  let { label, lanes, from }: { label: string; lanes: Lane[]; from: number } = $props();

  const left = 88;
  let width = $state(900);
  const height = $derived(lanes.length * 32 + 28);
  const x = $derived(scale(from, live.now, left, width - 3));
</script>

<div bind:clientWidth={width}>
  <svg class="lanes" viewBox="0 0 {width} {height}" role="img" aria-label={label}>
    <TimeAxis {from} to={live.now} {left} right={width - 3} y={height - 6} />
    {#each lanes as lane, row (row)}
      {const y = $derived(22 + row * 32)}
      <text class="b" y={y + 4}>{lane.name.slice(0, 12)}</text>
      <path class="backup" d="M{Math.max(left, x(lane.from ?? from))} {y}H{width - 3}" />
      {#each lane.spans as span, i (i)}
        {const start = $derived(Math.max(left, x(span.from)))}
        {const length = $derived(Math.max(2, x(Math.min(span.to, live.now)) - start))}
        <path class="span is-{span.look}" d="M{start} {y}h{length}" />
      {/each}
    {/each}
  </svg>
</div>

<style>
  .span {
    stroke-width: 9;
  }
  .is-master {
    stroke: var(--flow);
  }
  .is-bad {
    stroke: var(--bad);
  }
  .is-fault {
    stroke: var(--bad);
    stroke-dasharray: 3 2;
  }
  .is-hand {
    stroke: var(--ink);
  }
</style>
