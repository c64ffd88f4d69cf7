<script lang="ts">
  import Checks from '../actions/Checks.svelte';
  import { answer, api, type Schemas } from '../lib/api';
  import { clock, count } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import Form from '../ui/Form.svelte';
  import { problems, urgent, wordsOf } from '../verdict/problems';
  import { t } from './words';

  let { trial, ondone }: { trial: Schemas['Trial']; ondone: () => void } = $props();

  const left = $derived(Math.max(0, Math.floor((Date.parse(trial.until) - live.now) / 1000)));
  const troubles = $derived(
    problems()
      .filter(urgent)
      .map((problem) => ({ ok: false, text: wordsOf(problem).sentence })),
  );
  const decide = (verb: 'confirm' | 'rollback') => () =>
    answer(api.POST(`/v1/config/${verb}`, { body: { version: trial.version } })).then(ondone);
</script>

<section class="keep">
  <svg class="clock" viewBox="0 0 96 96" role="timer">
    <circle cx="48" cy="48" r="44" />
    <path d="M48 4a44 44 0 0 1 0 88a44 44 0 0 1 0-88" pathLength="60" stroke-dasharray="{left} 60" />
    <text x="48" y="56">{count(live.stale ? undefined : left)}</text>
  </svg>
  <div>
    <h2 tabindex="-1" {@attach (heading) => heading.focus({ preventScroll: true })}>{t.keepTitle}</h2>
    <p>{t.keepHint(clock(trial.until))}</p>
    <div class="row">
      <Form action={t.keep} send={decide('confirm')} disabled={live.stale} />
      <Form action={t.rollBack} send={decide('rollback')} disabled={live.stale} destructive />
    </div>
  </div>
</section>
<div class="block narrow">
  {#if !live.stale}<Checks checks={troubles.length ? troubles : [{ ok: true, text: t.noProblem }]} />{/if}
  <p class="shell foot">drover config confirm</p>
  <p class="shell">drover config rollback</p>
</div>

<style>
  h2 {
    outline: none;
  }
</style>
