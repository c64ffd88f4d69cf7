<script lang="ts">
  import { live } from '../lib/live.svelte';
  import { proxies } from '../lib/proxies.svelte';
  import { href, route } from '../lib/route.svelte';
  import Banner from '../ui/Banner.svelte';
  import Empty from '../ui/Empty.svelte';
  import Loading from '../ui/Loading.svelte';
  import Shape from '../ui/Shape.svelte';
  import Text from '../ui/Text.svelte';
  import { healthOf, problems, screenOf, urgent, wordsOf } from '../verdict/problems';
  import { perSecond } from './figures';
  import Proxy from './Proxy.svelte';
  import SiteTable from './SiteTable.svelte';
  import { t } from './words';

  const local = $derived(proxies.list ?? []);
  const chosen = $derived(local.find(({ name }) => name === route.query.get('proxy')) ?? local[0]);
  const machines = $derived(live.stale ? [] : (live.status?.machines ?? []).filter(({ state }) => state === 'answers'));
  const remote = $derived(machines.flatMap(({ name, proxies = [] }) => proxies.map((proxy) => ({ machine: name, proxy }))));
  const all = $derived([...local, ...remote.map(({ proxy }) => proxy)]);
  const own = $derived(
    (live.stale ? proxies.problems : problems()).filter((problem) => screenOf(problem) === 'sites' && !problem.cause),
  );
  const worst = $derived(own.find(urgent));
  const others = $derived(own.filter((problem) => problem !== worst));
  // Agents report only the last minute of their proxies.
  const idle = $derived(
    local.length > 0 &&
      local.every(({ clients }) => clients === 'none') &&
      remote.every(({ proxy }) => !proxy.last_minute.requests),
  );
  const sum = (measure: 'requests_per_second' | 'status_5xx') => all.reduce((n, proxy) => n + proxy.last_minute[measure], 0);
  const [health, title] = $derived.by(() => {
    if (proxies.error) return ['unknown', t.old(proxies.error)] as const;
    if (worst) return [healthOf(worst), wordsOf(worst).sentence] as const;
    return all.length ? (['up', t.calm(all.length)] as const) : (['unknown', t.none] as const);
  });
</script>

{#if proxies.list || proxies.error}
  <Banner standalone {health} {title}>
    {#if worst}<p><Text text={wordsOf(worst).advice} /></p>{/if}
    {#if all.length && !proxies.error && !local.some(({ error }) => error)}
      <p>{t.summary(perSecond(sum('requests_per_second')), sum('status_5xx'))}</p>
    {/if}
    {#if idle && !worst && !proxies.error}<p>{t.noClient}</p>{/if}
    {#if live.stale && !proxies.error}<p>{t.noDirector}</p>{/if}
  </Banner>
{/if}
<main id="main" class="stack">
  {#if local.length > 1}
    <nav class="tools" aria-label={t.proxy}>
      {#each local as { name }, i (i)}
        {const current = $derived(name === chosen?.name)}
        <a class={['btn', { main: current }]} href={href('sites', { proxy: name })} aria-current={current}>{name}</a>
      {/each}
    </nav>
  {/if}
  {#if chosen && !chosen.error}
    {const name = $derived(chosen.name)}
    {#key name}<Proxy {name} />{/key}
  {:else if !proxies.list && !proxies.error}
    <Loading />
  {:else if !all.length && !proxies.error}
    <Empty title={t.title} hint={t.noneHint} />
  {/if}
  {#each remote as { machine, proxy }, i (i)}
    <section>
      <div class="head"><h2>{t.on(machine, proxy.name)} <small>{t.lastMinute}</small></h2></div>
      <SiteTable sites={proxy.sites ?? []} more={proxy.more_sites} />
      <p class="aside foot"><Text text={t.remoteHint(machine)} /></p>
    </section>
  {/each}
  {#if others.length}
    <section>
      <div class="head"><h2>{t.findings}</h2></div>
      <ul class="checks">
        {#each others as problem, i (i)}
          <li>
            <Shape health={healthOf(problem)} />
            <div>
              <Text text={wordsOf(problem).sentence} />
              <p class="muted"><Text text={wordsOf(problem).advice} /></p>
            </div>
          </li>
        {/each}
      </ul>
    </section>
  {/if}
</main>
