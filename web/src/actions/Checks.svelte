<script lang="ts">
  import Shape from '../ui/Shape.svelte';

  let { checks }: { checks: { ok: boolean; text?: string }[] } = $props();
</script>

<ul class="checks">
  {#each checks as { ok, text }, i (i)}<li><Shape health={ok ? 'up' : 'risk'} /><span>{text}</span></li>{/each}
</ul>
