<script lang="ts">
  import type { ConsoleState } from '../lib/session.svelte';

  let { state, ondone }: { state: ConsoleState; ondone: () => void } = $props();
</script>

<main id="main"><button onclick={ondone}>{state.host}</button></main>
