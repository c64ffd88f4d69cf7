<script lang="ts">
  import { live } from '../lib/live.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import Shape from '../ui/Shape.svelte';
  import Text from '../ui/Text.svelte';
  import { healthOf, linkTo, wordsOf, type Problem } from './problems';
  import { t } from './words';

  let { problems, onclose }: { problems: Problem[]; onclose: () => void } = $props();
</script>

<Dialog title={t.all(problems.length)} {onclose}>
  <ul class="checks">
    {#each problems as problem, i (i)}
      {const { sentence, advice } = $derived(wordsOf(problem))}
      <li>
        <Shape health={healthOf(problem)} />
        <div>
          <a href={linkTo(problem)} onclick={onclose}><Text text={sentence} /></a>
          <p class="muted"><Text text={advice} /></p>
        </div>
      </li>
    {/each}
  </ul>
  {#if live.status?.verdict?.more}<p>{t.unlisted(live.status.verdict.more)}</p>{/if}
  <div class="row"><button class="btn" onclick={onclose}>{t.close}</button></div>
</Dialog>

<style>
  a {
    color: inherit;
  }
</style>
