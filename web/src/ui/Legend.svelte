<script lang="ts">
  import Shape from './Shape.svelte';
  import { healthWords } from './words';
</script>

<span class="legend">
  {#each ['up', 'idle', 'down', 'out'] as const as health (health)}<span><Shape {health} />{healthWords[health]}</span>{/each}
</span>
