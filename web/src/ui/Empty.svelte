<!-- @component Says what is missing, and how to make it. -->
<script lang="ts">
  import Text from './Text.svelte';

  let { title, hint = '' }: { title: string; hint?: string } = $props();
</script>

<p class="empty"><b><Text text={title} /></b><Text text={hint} /></p>
