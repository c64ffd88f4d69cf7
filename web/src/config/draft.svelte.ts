import { answer, api, type Schemas } from '../lib/api';

/** A textarea knows only this line end. */
const withLF = (text: string) => text.replaceAll('\r\n', '\n');

/** The text that is being edited. It stays while the user looks at other screens. */
class Draft {
  base = $state.raw<Schemas['ConfigText']>();
  text = $state('');
  original = $derived(withLF(this.base?.text ?? ''));
  changed = $derived(this.text !== this.original);
  /** The text with the file's own line ends. */
  fileText = $derived(this.base?.text.includes('\r\n') ? this.text.replaceAll('\n', '\r\n') : this.text);

  /** Reads the file again, unless that would lose changes. */
  async follow() {
    const base = await answer(api.GET('/v1/config/text'));
    if (!this.changed) [this.base, this.text] = [base, withLF(base.text)];
  }

  async load(version: number) {
    this.text = withLF((await answer(api.GET('/v1/config/text', { params: { query: { version } } }))).text);
  }

  discard = () => void (this.text = this.original);
}

export const draft = new Draft();

addEventListener('beforeunload', (event) => {
  if (draft.changed) event.preventDefault();
});
