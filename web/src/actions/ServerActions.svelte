<!-- @component Small buttons at the end of a server's row. -->
<script lang="ts">
  import type { Server, Service } from '../lib/services';
  import type { Order } from './order.svelte';
  import OrderButton from './OrderButton.svelte';
  import { t } from './words';

  let { service, server }: { service: Service; server: Server } = $props();

  const override = $derived(server.status?.override);
  const verbs = $derived.by((): Order['verb'][] => {
    if (!server.status) return [server.weight ? 'drain' : 'enable'];
    if (override?.disabled) return ['enable'];
    if (override) return [server.traffic ? 'drain' : 'disable', 'enable', 'weight'];
    return server.traffic ? ['drain', 'disable', 'weight'] : ['disable', 'weight'];
  });
</script>

<span>
  {#each verbs as verb, i (i)}
    <OrderButton
      look="small"
      order={{ verb, ip: server.ip, service: service.key, server: server.key }}
      label={verb === 'enable' && override && !override.disabled ? `${t.undo}…` : undefined}
    />
  {/each}
</span>

<style>
  span {
    display: inline-flex;
    gap: var(--s1);
  }
</style>
