<!-- @component On a small site a wire fans out to its servers, each with its name and its share. -->
<script lang="ts">
  import { bitRate } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import { href } from '../lib/route.svelte';
  import type { Server } from '../lib/services';
  import { healthWords } from '../ui/words';
  import { bend, clip, fanPitch, spread, thickness } from './geometry';

  let { servers, counted, x, y, right }: { servers: Server[]; counted: boolean; x: number; y: number; right: number } = $props();

  const nameOf = ({ ip }: Server) => live.hosts.find((host) => host.machine?.addresses?.includes(ip))?.name ?? ip;
</script>

{#each servers as server, i (i)}
  {const at = $derived(y + spread(i, servers.length, fanPitch))}
  {const bytes = $derived(counted ? server.traffic?.bytes_in_per_second : undefined)}
  {const flows = $derived(server.weight > 0 || !!bytes)}
  {#if flows}
    <path
      class={['in', { uncounted: !counted }]}
      stroke-width={thickness(bytes, live.view?.total.bytes_in_per_second)}
      d="{bend(x - 1, y, x + 60, at)}h12"
    />
    <path class="in-head" d="M{x + 71} {at - 7}l11 7-11 7z" />
  {:else}
    <path class="sync" d="{bend(x, y, x + 60, at)}h20" />
  {/if}
  <use class={server.health} href="#{server.health}" x={x + 89} y={at - 6} width="12" height="12" />
  <a href={href('servers', { host: server.ip })} aria-label="{clip(nameOf(server), 15)}: {healthWords[server.health]}">
    <title>{server.key}</title>
    <text x={x + 108} y={at + 4}>{clip(nameOf(server), 15)}</text>
  </a>
  {#if server.health === 'down'}
    <text class="q e" x={right - 26} y={at + 4}>{healthWords.down}</text>
  {:else if counted}
    <text class="q e" x={right - 26} y={at + 4}>{bitRate(live.rate(bytes))}</text>
  {/if}
  {#if flows && server.status && server.status.forwarding !== 'Masq'}<path class="back" d="M{right - 18} {at}H{right}" />{/if}
{/each}
