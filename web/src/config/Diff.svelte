<script lang="ts">
  import { structuredPatch, type StructuredPatchHunk } from 'diff';
  import Empty from '../ui/Empty.svelte';
  import { t } from './words';

  let { before, after }: { before: string; after: string } = $props();

  /** A secret's placeholder has another number in every version. */
  const masked = (text: string) => text.replace(/\*{3}\d+\.\d+\*{3}/g, '********');
  const hunks = $derived(
    structuredPatch('', '', masked(before), masked(after), '', '', { context: 4, maxEditLength: 2000 })?.hunks,
  );

  function numbered({ oldStart, newStart, lines }: StructuredPatchHunk) {
    return lines
      .filter((line) => !line.startsWith('\\'))
      .map((line) => {
        const [add, del] = [line.startsWith('+'), line.startsWith('-')];
        return { add, del, was: add ? '' : oldStart++, is: del ? '' : newStart++, text: line.slice(1) };
      });
  }
</script>

<div class="panel">
  {#each hunks ?? [] as hunk (hunk.oldStart)}
    <ol class="diff">
      {#each numbered(hunk) as { add, del, was, is, text }, i (i)}<li class={{ add, del }}>
          <i>{was}</i><i>{is}</i><code>{text}</code>
        </li>{/each}
    </ol>
  {:else}
    <Empty title={hunks ? t.same : t.tooLong} />
  {/each}
</div>

<style>
  code {
    white-space: pre-wrap;
  }
</style>
