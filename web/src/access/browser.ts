// In each list, the more specific comes first: Edge also calls itself Chrome and Safari.
const browsers = { 'Edg/': 'Edge', 'Firefox/': 'Firefox', 'Chrome/': 'Chrome', 'Safari/': 'Safari' };
const systems = { Android: 'Android', 'like Mac OS': 'iOS', Windows: 'Windows', 'Mac OS': 'macOS', Linux: 'Linux' };

/** Shortens a user agent to "Firefox, Linux". An unknown one stays as it is. */
export function browserOf(agent: string): string {
  const [browser, system] = [browsers, systems].map((names) => Object.entries(names).find(([mark]) => agent.includes(mark))?.[1]);
  return browser && system ? `${browser}, ${system}` : agent;
}
