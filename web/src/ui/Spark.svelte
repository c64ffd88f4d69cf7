<!-- @component A small curve from zero to its peak, or to `top`. A named one writes its peak above itself. -->
<script lang="ts">
  import { count, minute } from '../lib/format';
  import { pathsOf, scale, type Curve } from '../lib/history.svelte';
  import { t } from './words';

  let {
    curve,
    width,
    top,
    named = false,
    format = count,
  }: { curve?: Curve; width: number; top?: number; named?: boolean; format?: (value: number) => string } = $props();

  const height = $derived(named ? 48 : 22);
  const peakTime = $derived(curve?.times[curve.values.indexOf(curve.peak)] ?? 0);
  const label = $derived(curve ? t.peak(format(curve.peak), minute(peakTime * 1000)) : t.noHistory);
</script>

<svg class="spark" {width} {height} viewBox="0 0 {width} {height}" role="img" aria-label={label}>
  <path class="base" d="M0 {height - 0.5}H{width}" />
  {#if curve}
    {const x = $derived(scale(curve.from, curve.to, 1, width - 2))}
    {const y = $derived(scale(0, top ?? curve.peak, height - 1, named ? 16 : 4))}
    {const { line, area } = $derived(pathsOf(curve, x, y))}
    <path class="area" d={area} /><path d={line} />
    {#if curve.peak && !top}<circle class="peak" cx={x(peakTime)} cy={y(curve.peak)} r="2" />{/if}
    <circle class="now" cx={x(curve.times.at(-1) ?? 0)} cy={y(curve.values.at(-1) ?? 0)} r="2" />
    {#if named && curve.peak}
      <text x={x(peakTime)} y="10" text-anchor={['start', 'middle', 'end'][Math.floor((3 * x(peakTime)) / width)]}>{label}</text>
    {/if}
  {:else if named}
    <text y="40">{label}</text>
  {/if}
</svg>
