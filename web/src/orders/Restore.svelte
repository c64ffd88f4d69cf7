<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { command } from '../lib/command';
  import { session } from '../lib/session.svelte';
  import Field from '../ui/Field.svelte';
  import Select from '../ui/Select.svelte';
  import NotAllowed from './NotAllowed.svelte';
  import { allows, follow, restoreCommand, type Agent, type Restore } from './orders.svelte';
  import Records from './Records.svelte';
  import RestoreDialog from './RestoreDialog.svelte';
  import { t } from './words';

  let { backups }: { backups: Schemas['BackupPartState'] } = $props();

  const orders = follow('restore', ({ repository }) => repository === backups.repository);
  let part = $state<keyof typeof t.parts>('table');
  let name = $state('');
  let picked = $state('');
  let local = $state('');
  // The dialog keeps its subject, whatever happens meanwhile.
  let asked = $state.raw<{ agent: Agent; restore: Restore }>();

  const folders = $derived(
    orders
      .answering()
      .flatMap((agent) => (agent.folders ?? []).map((path) => ({ agent, path, key: `${agent.machine}:${path}` }))),
  );
  const folder = $derived(folders.find(({ key }) => key === picked) ?? folders[0]);
  const agent = $derived(part === 'folder' ? folder?.agent : orders.primary());
  const allowed = $derived(allows(agent, 'restore_beside') || allows(agent, 'restore_over'));
  const time = $derived(new Date(local).toJSON()?.replace('.000', ''));
  const restore: Restore = $derived.by(() => {
    if (part === 'folder') return { folder: folder?.path ?? 'PATH', time };
    if (part === 'database') return { database: name.trim() || 'DB', time };
    const [database, ...rest] = name.trim().split('.');
    return { database: database || 'DB', table: rest.join('.') || 'TABLE', time };
  });

  function onsubmit(event: SubmitEvent) {
    event.preventDefault();
    if (agent) asked = { agent, restore };
  }
</script>

<section class="panel">
  <h2>{t.restore}</h2>
  <form class="form" {onsubmit}>
    <Select label={t.what} options={t.parts} bind:value={part} />
    {#if part === 'table'}<Field label={t.name} placeholder="DB.TABLE" title="DB.TABLE" pattern=".+\..+" bind:value={name} />
    {:else if part === 'database'}<Field label={t.name} bind:value={name} />
    {:else if part === 'folder' && folder}
      <Select
        label={t.name}
        options={Object.fromEntries(folders.map(({ key }) => [key, key]))}
        bind:value={() => folder.key, (key) => (picked = key)}
      />
    {/if}
    <Field label={t.moment} note={t.momentNote} type="datetime-local" step="1" required={false} bind:value={local} />
    {#if part === 'all'}
      <p>{t.onlyShell}</p>
      <p class="shell">{command('backup restore', [], { all: true, to: time, 'dry-run': true })}</p>
    {:else}
      {#if orders.loaded() && !allowed}<NotAllowed {agent} kinds="restore_beside restore_over" />{/if}
      <!-- An older Drover has no --beside. -->
      <p class="shell">{restoreCommand(restore, orders.loaded() && !agent)}</p>
      {#if agent && allowed && session.may('administer')}
        <p><button class="btn main" disabled={!orders.ready(agent)}>{t.restore}…</button></p>
      {/if}
    {/if}
  </form>
  <Records list={orders.latest()}>
    {#snippet next({ agent, record })}
      {#if record.restored && !record.restore?.over && session.may('administer')}
        {const target = $derived((!record.restore?.folder && orders.primary()) || agent)}
        <button
          class="btn small gap"
          disabled={!orders.ready(target)}
          onclick={() => (asked = { agent: target, restore: { ...record.restore, backup: record.restored?.id, over: true } })}
        >
          {t.overButton}…
        </button>
      {/if}
    {/snippet}
  </Records>
</section>
{#if asked}<RestoreDialog {...asked} onsent={orders.add} onclose={() => (asked = undefined)} />{/if}
