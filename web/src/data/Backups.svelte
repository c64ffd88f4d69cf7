<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { command } from '../lib/command';
  import { moment, size } from '../lib/format';
  import Field from '../ui/Field.svelte';
  import Select from '../ui/Select.svelte';
  import Shape from '../ui/Shape.svelte';
  import { t, terms } from './words';

  let { backups, machine }: { backups: Schemas['BackupPartState']; machine: string } = $props();

  const examples = { table: 'DB.TABLE', database: 'NAME', folder: 'PATH', all: '' };
  let part = $state<keyof typeof examples>('table');
  let name = $state('');
  let to = $state('');
  let dryRun = $state(true);

  const job = (job?: Schemas['BackupJob']) => (job ? `${moment(job.time)} ${terms[job.kind] ?? job.kind}` : t.never);
  const facts = $derived([
    [t.last, job(backups.last_backup)],
    [t.proven, job(backups.last_proven_restore)],
    [t.next, backups.next_backup && job(backups.next_backup)],
    [
      t.range,
      backups.restore_from && backups.restore_until && `${moment(backups.restore_from)} – ${moment(backups.restore_until)}`,
    ],
    [t.kept, t.keptValue(backups.backups, size(backups.bytes), backups.broken)],
    [t.takenOn, backups.servers?.[0]?.name],
    [t.running, backups.running && `${terms[backups.running] ?? backups.running} ${backups.progress?.step ?? ''}`],
  ]);
</script>

<div class="split">
  <section>
    <div class="head"><h2><code>{backups.repository}</code></h2></div>
    <table class="top fixed">
      <tbody>
        {#each facts.filter(([, value]) => value) as [label, value] (label)}<tr>
            <td class="muted">{label}</td><td>{value}</td>
          </tr>{/each}
      </tbody>
    </table>
    {#each Object.entries(backups.problems ?? {}) as [task, problem] (task)}<p class="gap">
        <Shape health="risk" /> <b>{task}</b>
        {problem}
      </p>{/each}
  </section>
  <section class="panel">
    <h2>{t.restore}</h2>
    <Select label={t.what} options={t.parts} bind:value={part} />
    {#if part !== 'all'}<Field label={t.name} placeholder={examples[part]} bind:value={name} />{/if}
    <Field label={t.moment} placeholder={t.newest} note="14:03, 2026-12-24 14:03:59" required={false} bind:value={to} />
    <label class="choice"><input type="checkbox" bind:checked={dryRun} />{t.dryRun}</label>
    <p>{t.runOn(part === 'folder' ? t.origin : (backups.servers?.find(({ role }) => role === 'primary')?.name ?? machine))}</p>
    <p class="shell">
      {command('backup restore', [], { [part]: part === 'all' || name || examples[part], to, 'dry-run': dryRun })}
    </p>
  </section>
</div>

<style>
  code {
    overflow-wrap: anywhere;
  }
</style>
