<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { isMaster, type Director } from '../lib/directors';
  import { moment, unknown } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import { href } from '../lib/route.svelte';
  import Scroll from '../ui/Scroll.svelte';
  import Shape from '../ui/Shape.svelte';
  import { t } from './words';

  type Router = Schemas['RouterStatus'];
  let { routers, chosen }: { routers: Router[]; chosen: string } = $props();

  const mostVips = 4;

  /** Names may differ between directors, and link-local addresses repeat. */
  const twin = (director: Director, ours: Router) =>
    director.routers.find(
      (theirs) =>
        theirs === ours ||
        theirs.addresses?.some((vip) => ours.addresses?.includes(vip) && (!vip.startsWith('fe80:') || theirs.name === ours.name)),
    );
</script>

<section>
  <div class="head"><h2>{t.who}</h2></div>
  <Scroll label={t.who}>
    <table class="fixed">
      <thead>
        <tr>
          <th class="w-96">{t.instance}</th><th class="w-160">{t.vips}</th>
          {#each live.directors as director (director.key)}<th>{director.name}</th>{/each}
          <th class="n w-96 only-wide">{t.priority}</th><th class="n w-48 only-wide">VRID</th><th class="w-72 only-wide">
            {t.interface}
          </th>
        </tr>
      </thead>
      <tbody>
        {#each routers as router (router.name)}
          {const vips = $derived(router.addresses ?? [])}
          <tr>
            <td class="wrap">
              <a href={href('failover', { instance: router.name })} aria-current={router.name === chosen}>{router.name}</a>
              <div class="aside">{router.sync_group}</div>
            </td>
            <td class="wrap" title={vips.join('\n')}>
              {#each vips.slice(0, mostVips) as vip, i (i)}<div class="addr">{vip}</div>{/each}
              {#if vips.length > mostVips}<span class="aside">{t.more(vips.length - mostVips)}</span>{/if}
            </td>
            {#each live.directors as director (director.key)}
              {const theirs = $derived(twin(director, router))}
              {const since = $derived(director.silentSince ?? theirs?.since)}
              <td>
                {#if director.silentSince || theirs?.state === 'FAULT'}
                  <Shape health="down" /> <b class="bad">{theirs?.state ?? t.silent}</b>
                {:else if theirs && isMaster(theirs)}<b>MASTER</b>{:else}{theirs?.state ?? unknown}{/if}
                {#if director.self && router.stands_back}
                  <span class="tag">{t.standsBack}</span>
                {:else if since}<span class="muted only-wide">{moment(since)}</span>{/if}
              </td>
            {/each}
            <td class="n only-wide">{router.priority}</td><td class="n only-wide">{router.virtual_router_id}</td><td
              class="only-wide"
            >
              {router.interface}
            </td>
          </tr>
        {/each}
      </tbody>
    </table>
  </Scroll>
</section>

<style>
  [aria-current='true'] {
    font-weight: 600;
  }
</style>
