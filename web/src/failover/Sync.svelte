<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { count } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import { ipOf } from '../lib/services';
  import Shape from '../ui/Shape.svelte';
  import { t } from './words';

  let { sync }: { sync: Schemas['SyncStatus'] } = $props();

  const peers = $derived(sync.peers ?? []);
  const unserved = $derived(live.status?.virtual_servers?.filter((virtual) => !virtual.quorum).length);
  const nameOf = (ip: string) => live.directors.find(({ key }) => key === ip)?.name ?? ip;
</script>

{#snippet row(name: string, connections: number, inStep: boolean, lag: number, unserved?: number)}
  <tr>
    <td>{name}</td>
    <td class="n">{count(connections)}</td>
    <td>
      {#if peers.length}<Shape health={inStep ? 'up' : 'risk'} /> {inStep ? t.synced : t.behind}
      {:else}{sync.ipvs_daemons?.map(({ role }) => `IPVS ${role}`).join(', ') ?? t.noPeer}{/if}
    </td>
    <td class="n">{peers.length ? `${lag.toFixed(1)} s` : count()}</td>
    <td class="n only-wide">{count(unserved)}</td>
  </tr>
{/snippet}

<section>
  <div class="head"><h2>{t.sync}</h2></div>
  <table class="fixed">
    <thead>
      <tr>
        <th>{t.director}</th><th class="n w-96">{t.connections}</th><th>{t.state}</th><th class="n w-96">{t.lag}</th><th
          class="n w-200 only-wide"
        >
          {t.unserved}
        </th>
      </tr>
    </thead>
    <tbody>
      {@render row(live.name, sync.connections, sync.in_step, Math.max(0, ...peers.map((peer) => peer.behind.seconds)), unserved)}
      {#each peers as peer, i (i)}
        {@render row(
          nameOf(ipOf(peer.address)),
          peer.connections,
          peer.has_ours,
          peer.lag.seconds,
          peer.virtual_servers_without_quorum,
        )}
      {/each}
    </tbody>
  </table>
</section>
