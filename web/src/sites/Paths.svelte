<script lang="ts">
  import { count } from '../lib/format';
  import type { OwnSchemas } from '../lib/proxies.svelte';
  import { latency } from './figures';
  import { t } from './words';

  let { title, paths, withSite }: { title: string; paths: OwnSchemas['TrafficPathTraffic'][]; withSite: boolean } = $props();
</script>

<section aria-label={title}>
  <div class="head"><h2>{title} <small>{t.pathsNote}</small></h2></div>
  <table class="fixed">
    <thead>
      <tr>
        <th>{t.path}</th><th class="n w-96">{t.requests}</th><th class="n w-72 only-wide">5xx</th><th class="n w-72">{t.mean}</th>
        <th class="n w-72 only-wide">{t.longest}</th>
      </tr>
    </thead>
    <tbody>
      {#each paths as path, i (i)}
        <tr>
          <td class="addr wrap">
            {#if withSite}<span class="muted">{path.site}</span>{/if}{path.path}
          </td>
          <td class="n">{count(path.requests)}</td>
          <td class={['n only-wide', path.errors ? 'bad' : 'zero']}>{count(path.errors)}</td>
          <td class="n">{latency(path.mean_seconds)}</td>
          <td class="n only-wide">{latency(path.longest_seconds)}</td>
        </tr>
      {/each}
    </tbody>
  </table>
  {#if !paths.length}<p class="aside foot">{t.noPaths}</p>{/if}
</section>

<style>
  .wrap {
    overflow-wrap: anywhere;
  }
</style>
