<script lang="ts">
  import { live } from '../lib/live.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import Shape from '../ui/Shape.svelte';
  import Text from '../ui/Text.svelte';
  import { effectsOf, healthOf, linkTo, wordsOf, type Problem } from './problems';
  import { t } from './words';

  let { problems, onclose }: { problems: Problem[]; onclose: () => void } = $props();
</script>

<Dialog title={t.all(problems.length)} {onclose}>
  <ul class="checks">
    {#each problems as problem, i (i)}
      {const { sentence, advice } = $derived(wordsOf(problem))}
      {const effects = $derived(effectsOf(problem))}
      <li>
        <Shape health={healthOf(problem)} />
        <div>
          <a href={linkTo(problem)} onclick={onclose}><Text text={sentence} /></a>
          <p class="muted"><Text text={advice} /></p>
          {#if effects.length}
            <details open={problems.length === 1}>
              <summary>{t.effects(effects.length)}</summary>
              {#each effects as effect, i (i)}
                <p><a href={linkTo(effect)} onclick={onclose}><Text text={wordsOf(effect).what} /></a></p>
              {/each}
            </details>
          {/if}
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
  details {
    margin-top: var(--s1);
  }
  details p {
    padding-left: var(--s4);
  }
</style>
