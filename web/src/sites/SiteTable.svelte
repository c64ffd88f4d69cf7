<!-- @component The last minute of some sites. With the name of a local proxy, each site is a link. -->
<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { bitRate, count } from '../lib/format';
  import { href } from '../lib/route.svelte';
  import Shape from '../ui/Shape.svelte';
  import { latency, perSecond } from './figures';
  import { t } from './words';

  let { sites, more = 0, proxy }: { sites: Schemas['SiteRates'][]; more?: number; proxy?: string } = $props();

  // The proxy picks the busiest. In the order of their names, rows stay where they are.
  const rows = $derived([...sites].sort((a, b) => a.name.localeCompare(b.name)));
</script>

<table class="fixed">
  <thead>
    <tr>
      <th>{t.site}</th><th class="n w-96">{t.rate}</th><th class="n w-96 only-wide only-widest">{t.sent}</th>
      <th class="n w-72 only-wide">2xx</th><th class="n w-72 only-wide only-widest">3xx</th><th class="n w-72 only-wide">
        4xx
      </th><th class="n w-72">5xx</th>
      <th class="n w-72 only-wide">p50</th><th class="n w-72">p99</th>
    </tr>
  </thead>
  <tbody>
    {#each rows as site, i (i)}
      <tr>
        <td class="wrap">
          {#if site.failing}<Shape health="down" label={t.failing} />{/if}
          {#if proxy}<a href={href('sites', { proxy, site: site.name })}>{site.name}</a>{:else}{site.name}{/if}
        </td>
        <td class="n">{perSecond(site.requests_per_second)}</td>
        <td class="n only-wide only-widest">{bitRate(site.bytes_out_per_second)}</td>
        <td class="n only-wide">{count(site.status_2xx)}</td>
        <td class="n only-wide only-widest">{count(site.status_3xx)}</td>
        <td class="n only-wide">{count(site.status_4xx)}</td>
        <td class={['n', site.status_5xx ? 'bad' : 'zero']}>{count(site.status_5xx)}</td>
        <td class="n only-wide">{latency(site.latency_p50_seconds)}</td>
        <td class="n">{latency(site.latency_p99_seconds)}</td>
      </tr>
    {/each}
  </tbody>
</table>
{#if more || !sites.length}<p class="aside foot">{more ? t.more(more) : t.noMatch}</p>{/if}

<style>
  .wrap {
    overflow-wrap: anywhere;
  }
</style>
