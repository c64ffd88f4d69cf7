<!-- @component A filter's field. Its text is kept in the address, as "q". -->
<script lang="ts">
  import { route } from '../lib/route.svelte';
  import { t } from './words';

  let { placeholder }: { placeholder: string } = $props();
</script>

<input
  class="find"
  type="search"
  aria-label={t.filter}
  {placeholder}
  bind:value={() => route.query.get('q') ?? '', (text) => route.set('q', text)}
/>
