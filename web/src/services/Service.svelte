<script lang="ts">
  import { entriesOf } from '../events/entries';
  import EventList from '../events/EventList.svelte';
  import { withOthers } from '../events/others';
  import { live } from '../lib/live.svelte';
  import { href, route } from '../lib/route.svelte';
  import { troubled } from '../lib/services';
  import Banner from '../ui/Banner.svelte';
  import Few from '../ui/Few.svelte';
  import Legend from '../ui/Legend.svelte';
  import Partial from '../ui/Partial.svelte';
  import { healthWords } from '../ui/words';
  import { problems, type Problem } from '../verdict/problems';
  import Verdict from '../verdict/Verdict.svelte';
  import { serviceNote } from './basis';
  import Chart from './Chart.svelte';
  import Facts from './Facts.svelte';
  import ServerTable from './ServerTable.svelte';
  import { t } from './words';

  const key = $derived(route.query.get('key') ?? '');
  const service = $derived(live.services.find((service) => service.key === key));
  const name = $derived(service?.virtual?.name ?? key);
  const events = $derived(withOthers(live.events, live.otherEvents).filter((event) => event.virtual_server === name));

  /** The verdict names a server once, with the first of its services. */
  function concerns({ code, values }: Problem): boolean {
    if (values?.service === name || values?.vip?.split(' ').includes(service?.vip ?? '')) return true;
    const address = values?.server?.split(' ').at(-1);
    return (
      code.startsWith('server_') &&
      !!service?.servers.some(({ health, status }) => health !== 'up' && status?.address === address)
    );
  }
</script>

{#if service}
  {const calm = $derived(service.health === 'unknown' ? t.unchecked : service.serving ? t.isUp : t.isDown)}
  <Verdict
    problems={problems().filter(concerns)}
    calm={calm(service.vip === key ? key : service.address)}
    health={service.health}
    summary={t.serving(service.serving, service.servers.length)}
    basis={serviceNote(service)}
  />
  {#key key}
    <main id="main">
      <Facts {service} />
      <section class="block">
        <div class="head">
          <h2>{t.servers}</h2>
          <Legend />
        </div>
        <Few items={service.servers} urgent={troubled} textOf={({ key, health }) => [key, healthWords[health]]}>
          {#snippet children(servers)}<ServerTable {service} {servers} />{/snippet}
        </Few>
        <Partial />
      </section>
      <div class="split block">
        <Chart {service} {events} />
        <section>
          <div class="head">
            <h2>{t.happened}</h2>
            <a href={href('events', { q: service.vip })}>{t.all}</a>
          </div>
          <EventList entries={entriesOf(events, 8)} />
        </section>
      </div>
    </main>
  {/key}
{:else}
  <Banner health="unknown" title={t.gone(key)}><p>{t.goneHint}</p></Banner>
  <main id="main"><a class="btn" href={href('services')}>{t.title}</a></main>
{/if}
