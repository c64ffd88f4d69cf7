<!-- @component The button in the verdict that puts a problem right, if there is one. -->
<script lang="ts">
  import type { Schemas } from '../lib/api';

  let { problem }: { problem: Schemas['Problem'] } = $props();
</script>
