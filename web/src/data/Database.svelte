<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { command } from '../lib/command';
  import { count } from '../lib/format';
  import { narrow } from '../lib/settings.svelte';
  import Select from '../ui/Select.svelte';
  import Shape from '../ui/Shape.svelte';
  import Text from '../ui/Text.svelte';
  import Replication from './Replication.svelte';
  import { lag, memberHealth } from './reports';
  import { t, terms } from './words';

  let { database, machine }: { database: Schemas['MariadbStatus']; machine: string } = $props();

  const servers = $derived(database.servers ?? []);
  const replicas = $derived(servers.filter(({ role, replicating }) => role === 'replica' && replicating).map(({ name }) => name));
  let picked = $state('');
  const to = $derived(replicas.includes(picked) ? picked : (replicas[0] ?? ''));
</script>

<div class="split">
  <section>
    <div class="head">
      <h2>{t.replication}</h2>
      <span class="aside">{narrow.current ? terms[database.writes] : 'MariaDB'}</span>
    </div>
    <Replication {database} />
    <table class="fixed">
      <thead>
        <tr>
          <th>{t.server}</th><th class="only-wide">{t.address}</th><th>{t.role}</th><th class="n w-96">{t.behind}</th><th
            class="n w-160 only-wide"
          >
            {t.transactions}
          </th><th class="n w-96">{t.semiSync}</th>
        </tr>
      </thead>
      <tbody>
        {#each servers as server (server.name)}
          <tr>
            <td>{server.name}</td><td class="addr only-wide">{server.address}</td>
            <td>
              <Shape health={memberHealth(server)} />
              {terms[server.role] ?? server.role}
            </td>
            <td class="n">{lag(server.lag_seconds)}</td><td class="n only-wide">{count(server.transactions_behind)}</td><td
              class="n"
            >
              {server.semi_sync ? t.yes : t.no}
            </td>
          </tr>
        {/each}
      </tbody>
    </table>
    {#each database.problems ?? [] as { server, text, cure }, i (i)}<p class="gap">
        <Shape health="risk" /> <b>{server}</b>
        {text} <span class="muted"><Text text={cure} /></span>
      </p>{/each}
  </section>
  <section class="panel">
    <h2>{t.switchOver}</h2>
    {#if to}
      <Select
        label={t.newPrimary}
        options={Object.fromEntries(replicas.map((name) => [name, name]))}
        bind:value={() => to, (name) => (picked = name)}
      />
      <p>{t.switchHint} {t.runOn(machine)}</p>
      <p class="shell">{command('mariadb switchover', [], { to })}</p>
    {:else}<p class="muted">{t.noReplica}</p>{/if}
  </section>
</div>
