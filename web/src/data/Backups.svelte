<script lang="ts">
  import type { Schemas } from '../lib/api';
  import Restore from '../orders/Restore.svelte';
  import Repository from './Repository.svelte';

  let { backups }: { backups: Schemas['BackupPartState'] } = $props();
</script>

<div class="split">
  <Repository {backups} />
  <Restore {backups} />
</div>
