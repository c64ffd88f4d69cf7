<!-- @component Says whether a database's service takes the writes or the reads. -->
<script lang="ts">
  import type { Service } from '../lib/services';
  import { t } from './words';

  let { service }: { service: Service } = $props();
</script>

{#if service.virtual?.role}<span class="muted">{t.roles[service.virtual.role]}</span>{/if}
