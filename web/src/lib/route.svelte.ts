/** The place in the page, from an address such as #/service?key=tcp/192.0.2.1:80. */
class Route {
  #hash = $state(location.hash);
  screen = $derived(/^#\/([^?]+)/.exec(this.#hash)?.[1] ?? 'overview');
  query = $derived(new URLSearchParams(this.#hash.split('?')[1]));

  constructor() {
    addEventListener('hashchange', () => (this.#hash = location.hash));
  }

  /** A value from the address if it is one of the options, else the first option. */
  choice<const T extends string>(name: string, options: [T, ...T[]]): T {
    return options.find((option) => option === this.query.get(name)) ?? options[0];
  }

  /** Keeps a filter or a tab in the address, without a new step in the browser's history. */
  set(name: string, value: string) {
    this.#hash = href(this.screen, { ...Object.fromEntries(this.query), [name]: value });
    history.replaceState(null, '', this.#hash);
  }
}

export const route = new Route();

export function href(screen: string, query: Record<string, string> = {}): string {
  const search = new URLSearchParams(Object.entries(query).filter(([, value]) => value)).toString();
  return `#/${screen}${search && '?'}${search.replace(/%2F|%3A/g, decodeURIComponent)}`;
}
