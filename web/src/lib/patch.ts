const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;

/**
 * Applies a JSON merge patch (RFC 7396). As the stream's extension, an object patches an array by index.
 * The result shares all unchanged parts with the target, so Svelte skips them.
 */
export function patched<T>(target: T, patch: unknown): T {
  if (!isObject(target) || !isObject(patch) || Array.isArray(patch)) return patch as T;
  const result = (Array.isArray(target) ? [...target] : { ...target }) as Record<string, unknown>;
  for (const key in patch) {
    if (patch[key] === null) Reflect.deleteProperty(result, key);
    else result[key] = patched(result[key], patch[key]);
  }
  return result as T;
}
