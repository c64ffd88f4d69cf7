<!-- @component How many of a service's servers take connections, and a shape for each. -->
<script lang="ts">
  import type { Service } from '../lib/services';
  import Herd from '../ui/Herd.svelte';
  import { t } from './words';

  let { service, room = 10 }: { service: Service; room?: number } = $props();
</script>

<span class={['count', { warn: service.health === 'risk', bad: service.health === 'down' }]}>
  {t.of(service.serving, service.servers.length)}
</span>
<span class="only-wide" aria-hidden="true"><Herd servers={service.servers} {room} /></span>

<style>
  .count {
    min-width: 54px;
  }
  .bad {
    color: var(--bad);
    font-weight: 600;
  }
</style>
