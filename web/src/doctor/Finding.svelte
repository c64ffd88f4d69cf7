<script lang="ts">
  import { settings } from '../lib/settings.svelte';
  import Shape from '../ui/Shape.svelte';
  import Text from '../ui/Text.svelte';
  import { healthWords } from '../ui/words';
  import { healthOf, wordsOf, type Problem } from '../verdict/problems';
  import { t } from './words';

  let { finding }: { finding: Problem } = $props();

  const { evidence, why } = $derived((settings.language === 'zh' && finding.zh) || finding);
  const { what, advice } = $derived(wordsOf(finding));
  let copied = $state(false);
  const copy = (text: string) =>
    navigator.clipboard.writeText(text).then(
      () => (copied = true),
      () => (copied = false),
    );
</script>

<article>
  <h3><Shape health={healthOf(finding)} label={healthWords[healthOf(finding)]} /> <Text text={what} /></h3>
  <dl>
    {#if evidence}<dt>{t.evidence}</dt>
      <dd><Text text={evidence} /></dd>{/if}
    {#if why}<dt>{t.cause}</dt>
      <dd><Text text={why} /></dd>{/if}
    <dt>{t.cure}</dt>
    <dd><Text text={advice} /></dd>
    {#if finding.command}
      {const command = $derived(finding.command)}
      <dt>{finding.machine ? t.on(finding.machine) : t.command}</dt>
      <dd class="command">
        <pre class="addr">{command}</pre>
        <button class="btn small" aria-live="polite" onclick={() => copy(command)}>{copied ? t.copied : t.copy}</button>
      </dd>
    {/if}
  </dl>
</article>

<style>
  article {
    padding: var(--s3) 0 var(--s4);
    border-top: 1px solid var(--rule);
  }
  h3 {
    font-size: var(--t-body);
    font-weight: 600;
  }
  dl {
    display: grid;
    grid-template-columns: 116px minmax(0, 1fr);
    align-items: baseline;
    gap: var(--s1) var(--s4);
    max-width: 1000px;
    margin-top: var(--s2);
    overflow-wrap: anywhere;
  }
  dt {
    font-size: var(--t-small);
    color: var(--ink-2);
  }
  .command {
    display: flex;
    align-items: baseline;
    gap: var(--s3);
  }
  pre {
    min-width: 0;
    padding: var(--s1) var(--s2);
    border-radius: 5px;
    background: var(--raised);
    white-space: pre-wrap;
    user-select: all;
  }
  button {
    flex: none;
  }
  @media (max-width: 720px) {
    dl {
      grid-template-columns: minmax(0, 1fr);
    }
  }
</style>
