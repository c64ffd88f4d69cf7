<!-- @component Draws the rows that are in sight. An open service shows its servers in the same columns. -->
<script lang="ts">
  import { SvelteSet } from 'svelte/reactivity';
  import { holderOf, isAnycast } from '../lib/directors';
  import { count, unknown } from '../lib/format';
  import { lastHour } from '../lib/history.svelte';
  import { live } from '../lib/live.svelte';
  import { reasonText } from '../lib/reasons';
  import { href, route } from '../lib/route.svelte';
  import { isSmall, sum, type Server, type Service, type Traffic } from '../lib/services';
  import { inSight } from '../lib/table.svelte';
  import Gap from '../ui/Gap.svelte';
  import Shape from '../ui/Shape.svelte';
  import Spark from '../ui/Spark.svelte';
  import { healthWords } from '../ui/words';
  import Basis from './Basis.svelte';
  import ByHand from './ByHand.svelte';
  import { figures, weightOf } from './columns';
  import Pool from './Pool.svelte';
  import Role from './Role.svelte';
  import { t } from './words';

  let { services }: { services: Service[] } = $props();

  const open = new SvelteSet(isSmall(live.services) ? live.services.map(({ key }) => key) : []);
  const rows = $derived(
    services.flatMap((service) =>
      [undefined, ...(open.has(service.key) ? service.servers : [])].map((server) => ({ service, server })),
    ),
  );
  const sight = inSight(() => rows);
  const history = lastHour(() => ({ service: [...new Set(sight.rows.map((row) => row.service.key))].sort() }));
  const sort = $derived(route.query.get('sort'));
</script>

{#snippet figureCells(service: Service, traffic?: Traffic)}
  {#each figures as { field, format, look } (field)}<td class={look}>{format(traffic?.[field], service)}</td>{/each}
{/snippet}

{#snippet serviceCells(service: Service)}
  {const { key, address, virtual } = $derived(service)}
  {const curve = $derived(history('connections_per_second', key))}
  <td>
    <button
      class="turn"
      aria-label={t.serversOf(address)}
      aria-expanded={open.has(key)}
      onclick={() => open.delete(key) || open.add(key)}
    ></button>{service.protocol}
  </td>
  <td><a class="addr" href={href('service', { key })}>{address}</a> <Role {service} /></td>
  <td class="muted only-widest">
    {isAnycast(live.directors, service.vip) ? 'BGP' : (holderOf(live.directors, service.vip)?.name ?? unknown)}
  </td>
  <td class="only-wider">{virtual?.scheduler ?? unknown}</td>
  <td class="only-widest">{virtual?.forwarding ?? unknown}</td>
  <td><Pool {service} room={6} /></td>
  <td class="only-wider"><Basis {service} /></td>
  {@render figureCells(service, service.traffic)}
  <td class="only-wider"><Spark {curve} width={112} /></td>
  <td class="n muted only-wider">{count(curve?.peak)}</td>
{/snippet}

{#snippet serverCells(service: Service, server: Server)}
  <td></td>
  <td><a class="addr" href={href('servers', { host: server.ip })}>→ {server.key}</a></td>
  <td class="only-widest"></td>
  <td class="muted only-wider">{t.weight.toLowerCase()} {weightOf(server)}</td>
  <td class="only-widest">{server.status?.forwarding}</td>
  <td>
    <Shape health={server.health} label={healthWords[server.health]} />
    <span class="only-wide" aria-hidden="true">{healthWords[server.health]}</span>
  </td>
  <td class="only-wider"></td>
  {@render figureCells(service, server.traffic)}
  <td class="only-wider" colspan="2" title={server.status?.reason}>
    <ByHand {server} />
    {reasonText(server.status?.reason ?? '')}
  </td>
{/snippet}

<table class="wide fixed" aria-label={t.title} aria-rowcount={rows.length + 2}>
  <thead>
    <tr aria-rowindex="1">
      <th class="w-72">{t.protocol}</th>
      <th aria-sort={sort ? undefined : 'ascending'}><button onclick={() => route.set('sort', '')}>{t.address}</button></th>
      <th class="w-96 only-widest">{t.director}</th><th class="w-96 only-wider">{t.scheduler}</th><th class="w-72 only-widest">
        {t.forward}
      </th><th class="w-160">{t.servers}</th><th class="w-96 only-wider">{t.proof}</th>
      {#each figures as { name, look } (name)}
        <th class={look} aria-sort={sort === name ? 'descending' : undefined}>
          <button onclick={() => route.set('sort', name)}>{t[name]}</button>
        </th>
      {/each}
      <th class="w-128 only-wider">{t.freshHour}</th><th class="n w-72 only-wider">{t.peak}</th>
    </tr>
  </thead>
  <tbody {@attach sight.attach}>
    <Gap height={sight.above} />
    {#each sight.rows as { service, server }, i (`${service.key} ${server?.status?.name ?? server?.key}`)}
      <tr class={{ kid: server, open: !server && open.has(service.key) }} aria-rowindex={sight.first + i + 2}>
        {#if server}{@render serverCells(service, server)}{:else}{@render serviceCells(service)}{/if}
      </tr>
    {/each}
    <Gap height={sight.below} />
  </tbody>
  <tfoot>
    <tr aria-rowindex={rows.length + 2}>
      <td>{t.total}</td><td>{count(services.length)}</td><td class="only-widest" colspan="2"></td><td class="only-wider"></td><td
      ></td><td class="only-wider"></td>
      {#each figures as { field, format, look } (field)}<td class={look}>{format(sum(services, field))}</td>{/each}
      <td class="only-wider" colspan="2"></td>
    </tr>
  </tfoot>
</table>

<style>
  tfoot td {
    position: sticky;
    bottom: 0;
    border: 0;
    background: var(--paper);
    box-shadow: inset 0 1px var(--edge);
  }
  /* The focus stays clear of the heading and the totals. */
  a,
  .turn {
    scroll-margin: 40px 0;
  }
</style>
