<!-- @component Maintenance for a host in all its services, in the panel of the chosen host. -->
<script lang="ts">
  import type { Host } from '../lib/hosts';

  let { host }: { host: Host } = $props();
</script>
