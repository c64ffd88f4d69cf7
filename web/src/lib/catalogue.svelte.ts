/** The Chinese for the director's messages. Until it has loaded, they stay English. */
export const catalogue = $state({ translate: (english: string) => english });

export async function loadCatalogue() {
  catalogue.translate = (await import('./translate')).translate;
}
