<!-- @component Times below a drawing. `from` and `to` are in milliseconds. -->
<script lang="ts">
  import { clock, date, moment } from '../lib/format';
  import { scale } from '../lib/history.svelte';

  let { from, to, left, right, y }: { from: number; to: number; left: number; right: number; y: number } = $props();

  const steps = [5, 10, 30, 60, 120, 300, 600, 1800, 3600, 10_800, 21_600, 86_400].map((seconds) => seconds * 1000);
  const least = $derived(((to - from) * 110) / Math.max(110, right - left));
  const step = $derived(steps.find((step) => step >= least) ?? Math.ceil(least / 86_400_000) * 86_400_000);
  const zone = new Date().getTimezoneOffset() * 60_000; // days begin at local midnight
  const first = $derived(Math.ceil((from - zone) / step));
  const times = $derived(Array.from({ length: Math.floor((to - zone) / step) - first + 1 }, (_, i) => (first + i) * step + zone));
</script>

{#each times as time (time)}
  {const x = $derived(scale(from, to, left, right)(time))}
  <path class="grid" d="M{x} 6V{y - 14}" />
  <text class={x > right - 40 ? 'e' : x < 40 ? '' : 'c'} {x} {y}>
    {step < 60_000 ? clock(time) : step < 86_400_000 ? moment(time) : date(time)}
  </text>
{/each}
