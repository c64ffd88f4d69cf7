<!-- @component The history, the status codes and the latency of what is selected. -->
<script lang="ts">
  import { count } from '../lib/format';
  import type { OwnSchemas } from '../lib/proxies.svelte';
  import Spark from '../ui/Spark.svelte';
  import { curveOf, latency } from './figures';
  import { t } from './words';

  let { traffic }: { traffic: OwnSchemas['TrafficReport'] } = $props();

  const rates = $derived(traffic.last_minute);
  const codes = $derived([
    ['1xx', rates.status_1xx],
    ['2xx', rates.status_2xx],
    ['3xx', rates.status_3xx],
    ['4xx', rates.status_4xx],
    ['5xx', rates.status_5xx],
    [t.left, rates.client_left],
  ] as const);
  let width = $state(400);
</script>

{#snippet figure(label: string, measure: 'requests' | 'errors')}
  <li>
    <p>{label}<span><b>{count(traffic.history?.reduce((sum, minute) => sum + minute[measure], 0))}</b></span></p>
    <Spark curve={curveOf(traffic.history, measure)} width={Math.max(100, width - 132)} named />
  </li>
{/snippet}

<section bind:clientWidth={width}>
  <div class="head"><h2>{t.hour} <small>{t.perMinute}</small></h2></div>
  <ul class="hour">{@render figure(t.requests, 'requests')}{@render figure(t.errors, 'errors')}</ul>
</section>
<section>
  <div class="head"><h2>{t.codes} <small>{t.lastMinute}</small></h2></div>
  <table class="top fixed">
    <tbody>
      {#each codes as [name, n], i (i)}
        <tr>
          <td class="w-96">{name}</td>
          <td><progress value={n} max={rates.requests || 1} aria-label={name}></progress></td>
          <td class={['n w-72', { zero: !n, bad: n && name === '5xx' }]}>{count(n)}</td>
        </tr>
      {/each}
    </tbody>
  </table>
</section>
<section>
  <div class="head"><h2>{t.latency} <small>{t.latencyNote}</small></h2></div>
  <dl class="line">
    <div>
      <dt>p50</dt>
      <dd>{latency(rates.latency_p50_seconds)}</dd>
    </div>
    <div>
      <dt>p90</dt>
      <dd>{latency(rates.latency_p90_seconds)}</dd>
    </div>
    <div>
      <dt>p99</dt>
      <dd>{latency(rates.latency_p99_seconds)}</dd>
    </div>
  </dl>
</section>

<style>
  progress {
    width: 100%;
  }
</style>
