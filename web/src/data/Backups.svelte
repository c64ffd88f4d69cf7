<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { command } from '../lib/command';
  import Field from '../ui/Field.svelte';
  import Select from '../ui/Select.svelte';
  import Repository from './Repository.svelte';
  import { t } from './words';

  let { backups, machine }: { backups: Schemas['BackupPartState']; machine: string } = $props();

  const examples = { table: 'DB.TABLE', database: 'NAME', folder: 'PATH', all: '' };
  let part = $state<keyof typeof examples>('table');
  let name = $state('');
  let to = $state('');
  let dryRun = $state(true);
</script>

<div class="split">
  <Repository {backups} />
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
