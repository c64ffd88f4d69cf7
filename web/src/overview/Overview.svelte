<script lang="ts">
  import EventList from '../events/EventList.svelte';
  import { entriesOf } from '../events/entries';
  import { allEvents } from '../events/all.svelte';
  import { bgpStateOf, carrierNames, holderOf, isMaster } from '../lib/directors';
  import { count } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import { href } from '../lib/route.svelte';
  import { narrow } from '../lib/settings.svelte';
  import { basisNote } from '../services/basis';
  import { t as serviceWords } from '../services/words';
  import Empty from '../ui/Empty.svelte';
  import Legend from '../ui/Legend.svelte';
  import Partial from '../ui/Partial.svelte';
  import { problems, urgent } from '../verdict/problems';
  import Verdict from '../verdict/Verdict.svelte';
  import Drawing from './Drawing.svelte';
  import LastHour from './LastHour.svelte';
  import NarrowDrawing from './NarrowDrawing.svelte';
  import TopServices from './TopServices.svelte';
  import { wiresOf } from './wires';

  import { t } from './words';

  const events = allEvents();
  const all = $derived(live.services.length);
  const wires = $derived(wiresOf(live.services, live.directors));
  const up = $derived(live.services.filter((service) => service.serving && holderOf(live.directors, service.vip)).length);
  // A director that we only know from connection sync may announce a VIP, or may not.
  const sure = $derived(live.services.every(({ vip }) => carrierNames(live.directors, vip).length));
  const served = $derived(all ? t.served(up, all) : serviceWords.none);
  const summary = $derived.by(() => {
    const serving = live.hosts.filter((host) => host.places.some(({ server }) => server.weight));
    const masters = live.directors.filter((director) => director.routers.some(isMaster)).map((director) => director.name);
    const active = live.directors.filter((director) => bgpStateOf(director) === 'active').map(({ name }) => name);
    const facts = [
      problems().some(urgent) && served,
      all && t.servers(serving.length, live.hosts.length),
      active.length && t.announce(active),
      masters.length && t.masters(masters),
    ];
    return facts.map((fact) => (fact ? fact + t.stop : '')).join('');
  });
</script>

<Verdict
  problems={problems()}
  calm={served}
  health={all && up === all && sure ? 'up' : 'unknown'}
  {summary}
  basis={basisNote(live.services)}
/>
<main id="main" class="split">
  <div class="stack">
    {#if all}
      <section>
        <div class="head">
          <h2>{t.traffic}</h2>
          <Legend />
        </div>
        {#if narrow.current}<NarrowDrawing {wires} />{:else}<Drawing {wires} />{/if}
        <Partial />
      </section>
      <section>
        <div class="head">
          <h2>{serviceWords.title} <small>{t.order}</small></h2>
          <a href={href('services')}>{t.all} {count(all)}</a>
        </div>
        <TopServices />
      </section>
    {:else}
      <Empty title={serviceWords.none} hint={serviceWords.noneHint} />
    {/if}
  </div>
  <div class="stack">
    <LastHour />
    <section>
      <div class="head">
        <h2>{t.happened}</h2>
        <a href={href('events')}>{t.all}</a>
      </div>
      <EventList entries={entriesOf(events(), 8)} />
    </section>
  </div>
</main>
