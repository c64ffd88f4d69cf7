<!-- @component A plain textarea. Behind it lie the numbers and findings of the lines in sight. -->
<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { reasonText } from '../lib/reasons';
  import { t } from './words';

  let { text = $bindable(), findings }: { text: string; findings: Schemas['Finding'][] } = $props();

  const lineHeight = 21;
  let field: HTMLTextAreaElement;
  let height = $state(600);
  let scrolled = $state({ top: 0, left: 0 });
  const lines = $derived(text.split('\n'));
  const first = $derived(Math.max(0, Math.floor(scrolled.top / lineHeight)));
  const byLine = $derived(Map.groupBy(findings, ({ line }) => line));

  export function select(line: number) {
    const start = lines.slice(0, line - 1).reduce((sum, { length }) => sum + length + 1, 0);
    field.focus();
    field.setSelectionRange(start, start + (lines[line - 1]?.length ?? 0));
    field.scrollTop = line * lineHeight - height / 2;
  }

  function follow(backdrop: HTMLElement) {
    backdrop.style.top = `${first * lineHeight - scrolled.top}px`;
    backdrop.style.setProperty('--left', `${-scrolled.left}px`);
  }
</script>

<div class="box" bind:clientHeight={height}>
  <div class="backdrop" aria-hidden="true" {@attach follow}>
    {#each lines.slice(first, first + height / lineHeight + 2) as line, i (first + i)}
      {const found = $derived(byLine.get(first + i + 1))}
      {const finding = $derived(found?.find(({ severity }) => severity === 'error') ?? found?.[0])}
      <div class={finding?.severity}>
        <i>{first + i + 1}</i>{#if finding}<span>{line}</span><em>← {reasonText(finding.reason)}</em>{/if}
      </div>
    {/each}
  </div>
  <textarea
    aria-label={t.title}
    spellcheck="false"
    autocapitalize="none"
    bind:this={field}
    bind:value={text}
    onscroll={() => (scrolled = { top: field.scrollTop, left: field.scrollLeft })}></textarea>
</div>

<style>
  .box {
    position: relative;
    height: max(320px, 100vh - 220px);
    overflow: clip;
    border: 1px solid var(--edge);
    border-radius: 5px;
    font: 13px/21px var(--mono);
  }
  .box:focus-within {
    outline: 2px solid var(--accent);
    outline-offset: -1px;
  }
  .backdrop {
    position: absolute;
    width: 100%;
    padding-top: var(--s2);
    white-space: pre;
  }
  .backdrop div {
    display: flex;
    height: 21px;
  }
  i {
    flex: 0 0 60px;
    padding-right: var(--s4);
    text-align: right;
    font-style: normal;
    color: var(--ink-2);
  }
  span {
    visibility: hidden;
    margin-left: var(--left);
  }
  em {
    margin-left: var(--s4);
    font: 13px/21px var(--sans);
  }
  .error {
    background: var(--bad-tint);
    color: var(--bad);
  }
  .warning {
    background: var(--warn-tint);
    color: var(--warn);
  }
  .note {
    color: var(--ink-2);
  }
  textarea {
    position: absolute;
    left: 60px;
    width: calc(100% - 60px);
    height: 100%;
    margin: 0;
    padding: var(--s2) 0;
    border: 0;
    outline: 0;
    resize: none;
    background: none;
    color: var(--ink);
    font: inherit;
    white-space: pre;
  }
</style>
