<!-- @component The worst of some problems, with its advice. If none is urgent, the calm title. -->
<script lang="ts">
  import ProblemActions from '../actions/ProblemActions.svelte';
  import { live } from '../lib/live.svelte';
  import { href, route } from '../lib/route.svelte';
  import type { Health } from '../lib/services';
  import DeletionsDialog from '../orders/DeletionsDialog.svelte';
  import type { Pause } from '../orders/orders.svelte';
  import PausedDeletions from '../orders/PausedDeletions.svelte';
  import Banner from '../ui/Banner.svelte';
  import Text from '../ui/Text.svelte';
  import ProblemList from './ProblemList.svelte';
  import { effectsOf, findingsOf, healthOf, linkTo, urgent, wordsOf, type Problem } from './problems';
  import { t } from './words';

  let {
    problems: all,
    calm,
    summary,
    basis = '',
    health = 'up',
  }: {
    problems: Problem[];
    calm: string;
    summary: string;
    /** What the calm title rests on. */
    basis?: string;
    health?: Health;
  } = $props();

  const longestTitle = 150;
  const problems = $derived(findingsOf(all));
  const first = $derived(problems[0]);
  const worst = $derived(problems.find(urgent));
  const title = $derived(worst ? wordsOf(worst).sentence : calm);
  const clipped = $derived(title.length > longestTitle);
  const service = $derived(worst && live.services.find(({ virtual }) => virtual && virtual.name === worst.values?.service));
  const effects = $derived(first ? effectsOf(first).length : 0);
  const paused = $derived(worst?.code === 'files_paused' && worst.values?.count ? worst : undefined);
  let listed = $state(false);
  // The dialog keeps its subject, whatever happens meanwhile.
  let asked = $state.raw<Pause>();
</script>

<Banner health={worst ? healthOf(worst) : health} title={clipped ? `${title.slice(0, longestTitle)}…` : title}>
  <p><Text text={summary} /></p>
  {#if basis && !worst}<p><Text text={basis} /></p>{/if}
  {#if first}<p><Text text={worst ? wordsOf(worst).advice : wordsOf(first).sentence + t.stop} /></p>{/if}
  {#snippet actions()}
    {#if first}<ProblemActions problem={first} />{/if}
    {#if paused}<PausedDeletions problem={paused} onask={(pause) => (asked = pause)} />{/if}
    {#if worst && /^(primary_off|failover_waits)$/.test(worst.code) && route.screen !== 'data'}
      <a class="btn main" href={linkTo(worst)}>{t.failOver}</a>
    {:else if service && route.screen !== 'service'}
      <a class="btn" href={href('service', { key: service.key })}>{t.openService}</a>
    {:else if worst && route.screen === 'overview'}
      <a class="btn" href={linkTo(worst)}>{t.open}</a>
    {/if}
    {#if problems.length > 1 || clipped || effects}
      <button class="btn" onclick={() => (listed = true)}>
        {problems.length > 1 ? t.all(problems.length) : effects ? t.effects(effects) : t.open}
      </button>
    {/if}
  {/snippet}
</Banner>
{#if listed}<ProblemList {problems} onclose={() => (listed = false)} />{/if}
{#if asked}<DeletionsDialog pause={asked} onclose={() => (asked = undefined)} />{/if}
