<!-- @component The primary above its replicas, and the services that send clients to them. -->
<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { bitRate } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import { href } from '../lib/route.svelte';
  import type { Service } from '../lib/services';
  import { clip, thickness } from '../overview/geometry';
  import { lag, memberHealth, type Member } from './reports';
  import { t, terms } from './words';

  let { database }: { database: Schemas['MariadbStatus'] } = $props();

  const box = { width: 176, height: 52, pitch: 196 };
  const [labels, replicasTop, wirePitch] = [290, 124, 28];
  let measured = $state(900);

  const members = $derived(database.servers ?? []);
  const primary = $derived(members.find(({ name }) => name === database.primary));
  const replicas = $derived(members.filter((member) => member !== primary));
  const columns = $derived(Math.max(1, replicas.length));
  const width = $derived(Math.max(measured, labels + columns * box.pitch));
  const centreOf = (column: number) => width - 1 - box.width / 2 - (columns - 1 - column) * box.pitch;
  const middle = $derived(centreOf((columns - 1) / 2));

  const serves = ({ servers }: Service, member?: Member) =>
    servers.some(
      ({ ip, status }) =>
        ip === member?.address && status?.weight && status.checks?.some(({ what }) => what?.startsWith('mysql')),
    );
  const above = $derived(live.services.filter((service) => serves(service, primary)).slice(0, 2));
  const below = $derived(live.services.filter((service) => replicas.some((member) => serves(service, member))).slice(0, 2));
  const bytesOf = (service: Service) => live.rate(service.traffic?.bytes_in_per_second, service);
</script>

{#snippet wire(service: Service, y: number, d: string)}
  <path class="in" stroke-width={thickness(bytesOf(service), live.view?.total.bytes_in_per_second)} {d} />
  <a href={href('service', { key: service.key })}>
    <text y={y - 9}>
      <tspan class="m b">{service.address}</tspan><tspan class="q" dx="12">{bitRate(bytesOf(service))}</tspan>
    </text>
  </a>
{/snippet}

{#snippet node(member: Member, x: number, y: number)}
  {const health = $derived(memberHealth(member))}
  <g transform="translate({x - box.width / 2} {y})">
    <rect class={['node', { by: member !== primary }]} width={box.width} height={box.height} rx="4" />
    <use class={health} href="#{health}" x="12" y="11" width="12" height="12" />
    <text class="b" x="30" y="22">{clip(member.name, 18)}</text>
    <text class="q" x="12" y="40">
      {member.replicating ? t.lagging(lag(member.lag_seconds)) : (terms[member.role] ?? member.role)}
    </text>
  </g>
{/snippet}

<div class="only-wide" bind:clientWidth={measured}>
  <svg class="topo" viewBox="0 0 {width} 236" role="group" aria-label={t.replication}>
    {#each above as service, i (service.key)}
      {const y = $derived(above.length > 1 ? 22 + i * wirePitch : 36)}
      {@render wire(service, y, `M0 ${y}H${middle - box.width / 2 - 11}`)}
      <path class="in-head" d="M{middle - box.width / 2 - 12} {y - 7}l11 7-11 7z" />
    {/each}
    {#if primary}{@render node(primary, middle, 10)}{/if}
    <text class="q e" x={middle - 12} y="85">{terms[database.writes]}</text>
    {#each replicas as member, i (member.name)}
      {#if primary}<path class={member.replicating ? 'back' : 'sync'} d="M{middle} 63V94H{centreOf(i)}V{replicasTop - 4}" />{/if}
      {#if member.replicating}<path class="back-head" d="M{centreOf(i) - 5} {replicasTop - 11}l5 10 5-10z" />{/if}
      {@render node(member, centreOf(i), replicasTop)}
    {/each}
    {#each below as service, i (service.key)}
      {const y = $derived(202 + i * wirePitch)}
      {const ends = $derived(replicas.flatMap((member, column) => (serves(service, member) ? centreOf(column) + i * 20 : [])))}
      {@render wire(service, y, ends.map((x) => `M0 ${y}H${x}V187`).join(''))}
      <path class="in-head" d={ends.map((x) => `M${x - 7} 188l7-11 7 11z`).join('')} />
    {/each}
  </svg>
</div>
