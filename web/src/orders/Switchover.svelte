<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { withReason } from '../lib/reasons';
  import { session } from '../lib/session.svelte';
  import Select from '../ui/Select.svelte';
  import FailoverDialog from './FailoverDialog.svelte';
  import NotAllowed from './NotAllowed.svelte';
  import { allows, failoverCommand, follow, switchCommand, type Agent } from './orders.svelte';
  import Records from './Records.svelte';
  import SwitchoverDialog from './SwitchoverDialog.svelte';
  import { t } from './words';

  let { database }: { database: Schemas['MariadbStatus'] } = $props();

  const servers = $derived(database.servers ?? []);
  const orders = follow('switchover', ({ member }) => servers.some(({ address }) => address === member));
  const primary = $derived(servers.find(({ name }) => name === database.primary));
  const agent = $derived(orders.answering().find(({ member }) => member === primary?.address));
  const working = $derived(servers.filter(({ role, replicating }) => role === 'replica' && replicating).map(({ name }) => name));
  const unused = $derived((agent ?? orders.answering()[0])?.unused?.filter(({ server }) => working.includes(server)) ?? []);
  const replicas = $derived(working.filter((name) => !unused.some(({ server }) => server === name)));
  // Without a primary there is nothing to switch over from. A server that refuses the login may be the primary.
  const lost = $derived(servers.some(({ role }) => role === 'primary' || role === 'unknown') ? '' : database.primary);
  const survivors = $derived(servers.filter(({ role }) => role === 'replica' || role === 'detached'));
  const rescuers = $derived(orders.answering().filter(({ member }) => survivors.some(({ address }) => address === member)));
  const rescuer = $derived(rescuers.find((agent) => allows(agent, 'failover')));
  let picked = $state('');
  const to = $derived(replicas.includes(picked) ? picked : (replicas[0] ?? ''));
  // The dialog keeps its subject, whatever happens meanwhile.
  let asked = $state.raw<{ agent: Agent; to: string }>();
  let failing = $state.raw<{ agent: Agent; lost: string }>();
</script>

<section class="panel">
  <h2>{lost ? t.failoverTitle : t.switchTitle}</h2>
  {#if lost && survivors[0]}
    <p>{t.failover(lost)}</p>
    {#if rescuer || !rescuers[0]}<p>{t.runOn(rescuer?.machine ?? survivors[0].name)}</p>
    {:else}<NotAllowed agent={rescuers[0]} kinds="failover" />{/if}
    <p class="shell">{failoverCommand()}</p>
    {#if rescuer && session.may('operate')}
      <button class="btn main" disabled={!orders.ready(rescuer)} onclick={() => (failing = { agent: rescuer, lost })}>
        {t.failoverButton}…
      </button>
    {/if}
  {:else if lost}<p>{t.startOne}</p>
  {:else if to}
    <Select
      label={t.newPrimary}
      options={Object.fromEntries(replicas.map((name) => [name, name]))}
      bind:value={() => to, (name) => (picked = name)}
    />
    {#if orders.loaded() && !allows(agent, 'switchover')}<NotAllowed {agent} kinds="switchover" />{/if}
    <p class="shell">{switchCommand(to)}</p>
    {#if agent && allows(agent, 'switchover') && session.may('operate')}
      <button class="btn main" disabled={!agent.primary || !orders.ready(agent)} onclick={() => (asked = { agent, to })}>
        {t.switchButton}…
      </button>
    {/if}
  {:else}<p class="muted">{t.noReplica}</p>{/if}
  {#each lost ? [] : unused as { server, reason } (server)}<p class="muted">{withReason(t.unused(server), reason)}</p>{/each}
  <Records list={orders.latest()} />
</section>
{#if failing}<FailoverDialog {...failing} onsent={orders.add} onclose={() => (failing = undefined)} />{/if}
{#if asked}<SwitchoverDialog {...asked} onsent={orders.add} onclose={() => (asked = undefined)} />{/if}
