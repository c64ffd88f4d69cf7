<!-- @component Stands in for an answer: nothing for 0.3 s, then a word, or the error. -->
<script lang="ts">
  import Empty from './Empty.svelte';
  import { t } from './words';

  let { error = '' }: { error?: string } = $props();
</script>

{#if error}<Empty title={t.failed} hint={error} />{:else}<p class="empty" aria-busy="true">{t.loading}</p>{/if}

<style>
  p {
    animation: wait 0.3s step-end;
  }
  @keyframes wait {
    from {
      opacity: 0;
    }
  }
</style>
