<!-- @component Maintenance for a host in all its services. -->
<script lang="ts">
  import type { Host } from '../lib/hosts';
  import { session } from '../lib/session.svelte';
  import OrderButton from './OrderButton.svelte';
  import { t } from './words';

  let { host }: { host: Host } = $props();
  const servers = $derived(host.places.map(({ server }) => server).filter(({ status }) => status));
  const disabled = $derived(servers.filter(({ status }) => status?.override?.disabled).length);
</script>

{#if servers[0] && session.may('operate')}
  <div class="row">
    {#if disabled < servers.length}<OrderButton order={{ verb: 'disable', ip: servers[0].ip }} label={t.maintenance} />{/if}
    {#if disabled}<OrderButton look="main" order={{ verb: 'enable', ip: servers[0].ip }} label={t.endMaintenance} />{/if}
  </div>
  <p class="aside">{t.everywhere}</p>
{/if}
