<!-- @component Small buttons at the end of a server's row. -->
<script lang="ts">
  import type { Server, Service } from '../lib/services';

  let { service, server }: { service: Service; server: Server } = $props();
</script>
