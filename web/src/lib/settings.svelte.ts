import { MediaQuery } from 'svelte/reactivity';

const prefersDark = new MediaQuery('prefers-color-scheme: dark');

/** Whether the screen is as narrow as a phone's. The styles use the same width. */
export const narrow = new MediaQuery('max-width: 720px');

/** Language and theme follow the browser until the user chooses. */
class Settings {
  #theme = $state(localStorage.getItem('theme'));
  theme = $derived(this.#theme ?? (prefersDark.current ? 'dark' : 'light'));
  language = $state<'en' | 'zh'>((localStorage.getItem('language') ?? navigator.language).startsWith('zh') ? 'zh' : 'en');
  locale = $derived(this.language === 'zh' ? 'zh-CN' : 'en-GB');

  switchTheme = () => {
    this.#theme = this.theme === 'dark' ? 'light' : 'dark';
    localStorage.setItem('theme', this.#theme);
  };

  switchLanguage = () => {
    this.language = this.language === 'zh' ? 'en' : 'zh';
    localStorage.setItem('language', this.language);
  };
}

export const settings = new Settings();
