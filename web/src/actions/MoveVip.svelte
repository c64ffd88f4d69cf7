<!-- @component The panel on Failover that moves the chosen instance, with its preflight. -->
<script lang="ts">
  import type { Schemas } from '../lib/api';

  let { router }: { router: Schemas['RouterStatus'] } = $props();
</script>
