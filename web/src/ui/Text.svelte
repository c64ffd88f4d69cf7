<!-- @component A sentence, with its addresses and quoted commands in the monospaced face. -->
<script lang="ts">
  let { text }: { text: string } = $props();

  const special =
    /("(?:drover|systemctl|sysctl|journalctl) [^"]+"|\[[\da-f:.]+\](?::[a-z]+)?:\d+|\b\d+(?:\.\d+){3}(?::\d+)?|\b[\da-f:]{4,39}::[\da-f:]*[\da-f])/;
</script>

{#each text.split(special) as part, i (i)}
  {#if i % 2 === 0}{part}{:else if part.startsWith('"')}<code>{part.slice(1, -1)}</code>{:else}<span class="addr">
      {part}
    </span>{/if}
{/each}
