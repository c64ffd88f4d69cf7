<script lang="ts">
  import { carrierNames } from '../lib/directors';
  import { count } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import { route } from '../lib/route.svelte';
  import { troubled, worstFirst, type Service } from '../lib/services';
  import { found, naturally, steady } from '../lib/table.svelte';
  import Empty from '../ui/Empty.svelte';
  import Find from '../ui/Find.svelte';
  import Legend from '../ui/Legend.svelte';
  import Partial from '../ui/Partial.svelte';
  import Pick from '../ui/Pick.svelte';
  import { healthWords } from '../ui/words';
  import { figures } from './columns';
  import ServiceTable from './ServiceTable.svelte';
  import { t } from './words';

  const filters = {
    all: () => true,
    risk: troubled,
    hand: (service: Service) => service.servers.some(({ status }) => status?.override),
  };
  const show = $derived(route.choice('show', ['all', 'risk', 'hand']));
  const label = (filter: keyof typeof filters) => `${t[filter]} ${count(live.services.filter(filters[filter]).length)}`;
  const vips = $derived(new Set(live.services.map((service) => service.vip)).size);

  const textOf = ({ key, vip, health, basis, virtual, servers }: Service) => [
    key,
    healthWords[health],
    basis && t.bases[basis],
    virtual?.group,
    virtual?.scheduler,
    virtual?.forwarding,
    ...carrierNames(live.directors, vip),
    ...servers.map((server) => `${server.key} ${healthWords[server.health]}`),
  ];

  function arrange(all: Service[]): Service[] {
    const field = figures.find(({ name }) => name === route.query.get('sort'))?.field;
    const figure = (service: Service) => (field && service.traffic?.[field]) ?? 0;
    return found(all.filter(filters[show]), textOf).sort(
      (a, b) => worstFirst(a, b) || figure(b) - figure(a) || naturally(a.vip, b.vip) || naturally(a.address, b.address),
    );
  }

  const table = steady(() => live.services, arrange);
</script>

<main id="main">
  <div class="title">
    <h1>{t.title}</h1>
    <p class="muted">{t.summary(live.services.length, vips, live.hosts.length)}</p>
  </div>
  <div class="tools" role="search">
    <Find placeholder={t.find} />
    <Pick
      label={t.show}
      options={{ all: label('all'), risk: label('risk'), hand: label('hand') }}
      bind:value={() => show, (value) => route.set('show', value)}
    />
    <Legend />
  </div>
  {#if table.rows.length}
    <div {@attach table.attach}><ServiceTable services={table.rows} /></div>
    <Partial />
    <p class="shell foot">drover ipvsadm -Ln --rate</p>
  {:else if live.services.length}
    <Empty title={t.noMatch} hint={t.noMatchHint} />
  {:else}
    <Empty title={t.none} hint={t.noneHint} />
  {/if}
</main>
