<!-- @component A repository of backups: its facts, its drawing, and the newest backups. -->
<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { moment, size } from '../lib/format';
  import { withReason } from '../lib/reasons';
  import Shape from '../ui/Shape.svelte';
  import Chain from './Chain.svelte';
  import { lag } from './reports';
  import { t, terms } from './words';

  let { backups }: { backups: Schemas['BackupPartState'] } = $props();

  const job = (job?: Schemas['BackupJob']) => (job ? `${moment(job.time)} ${terms[job.kind] ?? job.kind}` : t.never);
  const facts = $derived([
    [t.last, job(backups.last_backup)],
    [t.proven, job(backups.last_proven_restore)],
    [t.next, backups.next_backup && job(backups.next_backup)],
    [
      t.range,
      backups.restore_from && backups.restore_until && `${moment(backups.restore_from)} – ${moment(backups.restore_until)}`,
    ],
    [t.takenOn, backups.servers?.[0]?.name],
  ]);
</script>

<section>
  <dl class="line">
    {#each facts.filter(([, value]) => value) as [label, value] (label)}<div>
        <dt>{label}</dt>
        <dd>{value}</dd>
      </div>{/each}
  </dl>
  {#if backups.recent_backups}
    <div class="block"><Chain {backups} /></div>
    <table class="fixed block-s">
      <thead>
        <tr>
          <th class="w-128">{t.when}</th><th class="w-96">{t.kind}</th><th class="only-wide">ID</th><th class="w-160">
            {t.state}
          </th><th class="n w-96 only-wide">{t.size}</th><th class="n w-72 only-wide">{t.took}</th>
        </tr>
      </thead>
      <tbody>
        {#each backups.recent_backups.slice(-8).reverse() as { id, time, kind, bytes, seconds, broken, proven, partial } (id)}
          <tr>
            <td>{moment(time)}</td><td>{terms[kind] ?? kind}</td><td class="addr muted only-wide">{id}</td>
            <td class="wrap">
              {#if broken}<Shape health="down" /> {t.broken}
              {:else if partial}<Shape health="risk" /> {t.partial}
              {:else if proven}<Shape health="up" /> {t.tested}
              {:else}<Shape health="unknown" /> {t.untested}{/if}
            </td>
            <td class="n only-wide">{size(bytes)}</td><td class="n only-wide">{lag(seconds)}</td>
          </tr>
        {/each}
      </tbody>
    </table>
  {/if}
  <p class="aside foot"><code>{backups.repository}</code> {t.keptValue(backups.backups, size(backups.bytes), backups.broken)}</p>
  {#if backups.running}<p class="gap">
      {withReason(t.running, terms[backups.running] ?? backups.running)}
      {backups.progress?.step}
    </p>{/if}
  {#each Object.entries(backups.problems ?? {}) as [task, problem] (task)}<p class="gap">
      <Shape health="risk" />
      {withReason(terms[task] ?? task, problem)}
    </p>{/each}
</section>

<style>
  p {
    overflow-wrap: anywhere;
  }
</style>
