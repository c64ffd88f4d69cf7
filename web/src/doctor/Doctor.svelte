<script lang="ts">
  import { answer, api, messageOf, type Schemas } from '../lib/api';
  import { clock } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import { session } from '../lib/session.svelte';
  import { settings } from '../lib/settings.svelte';
  import Banner from '../ui/Banner.svelte';
  import Shape from '../ui/Shape.svelte';
  import Text from '../ui/Text.svelte';
  import { healthOf, urgent, type Problem } from '../verdict/problems';
  import Finding from './Finding.svelte';
  import { t } from './words';

  let report = $state.raw<Schemas['ExamineReport']>();
  let running = $state(false);
  let error = $state('');

  const problems = $derived(report?.findings?.filter(urgent) ?? []);
  const gaps = $derived(report?.not_examined ?? []);
  const [health, title] = $derived.by(() => {
    if (error) return ['unknown', t.failed(error)] as const;
    if (!report) return ['unknown', t.title] as const;
    return problems[0] ? ([healthOf(problems[0]), t.found(problems.length)] as const) : (['up', t.well] as const);
  });

  async function run() {
    if (running) return;
    running = true;
    try {
      [report, error] = [await answer(api.POST('/v1/doctor')), ''];
    } catch (failure) {
      [report, error] = [undefined, messageOf(failure)];
    }
    running = false;
  }
</script>

{#snippet list(name: string, findings?: Problem[] | null)}
  {#if findings?.length}
    <section>
      <div class="head"><h2>{name}</h2></div>
      {#each findings as finding (finding)}<Finding {finding} />{/each}
    </section>
  {/if}
{/snippet}

<Banner {health} {title}>
  {#if report}
    <p>
      {t.examined(report.machine, clock(report.at), report.services, report.real_servers)}{gaps.length ? t.gaps(gaps.length) : ''}
    </p>
  {:else}
    <p>{t.about}</p>
  {/if}
  {#if !session.may('operate')}<p>{t.needsRole}</p>{/if}
  {#snippet actions()}
    {#if session.may('operate')}
      <button class="btn main" disabled={live.stale} aria-busy={running} onclick={run}>
        {running ? t.running : report ? t.again : t.run}
      </button>
    {/if}
  {/snippet}
</Banner>
<main id="main" class="stack">
  {@render list(t.findings, report?.findings)}
  {@render list(t.moving, report?.moving)}
  {#if gaps.length}
    <section>
      <div class="head"><h2>{t.notExamined}</h2></div>
      <ul class="checks">
        {#each gaps as note, i (i)}
          <li><Shape health="unknown" /><span><Text text={(settings.language === 'zh' && note.zh) || note.text} /></span></li>
        {/each}
      </ul>
    </section>
  {/if}
</main>
