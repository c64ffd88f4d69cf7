<!-- @component Says whether a real request to a service has succeeded, or only packets were seen, or nothing. -->
<script lang="ts">
  import { unknown } from '../lib/format';
  import type { Service } from '../lib/services';
  import { t } from './words';

  let { service }: { service: Service } = $props();

  const { basis } = $derived(service);
</script>

<span class={{ muted: basis !== 'request' }} title={basis && t.basisNotes[basis]}>{basis ? t.bases[basis] : unknown}</span>
