import createClient from 'openapi-fetch';
import type { components, paths } from './openapi';
import { session } from './session.svelte';
import { words } from './words';

export type Schemas = components['schemas'];

/** The director's API. The console passes each request on with the user's name and role. */
export const api = createClient<paths>({ headers: { 'Content-Type': 'application/json' } });

const t = words({ unreachable: 'the console does not answer' }, { unreachable: '控制台没有响应' });

/** Why a request failed. The status is 0 if no answer came. */
export class ApiError extends Error {
  readonly status: number;
  readonly code: string;
  readonly field: string;

  constructor(message: string, status: number, code = '', field = '') {
    super(message);
    this.status = status;
    this.code = code;
    this.field = field;
  }
}

/** Returns the answer to a request, or throws an ApiError. */
export async function answer<T>(request: Promise<{ data?: T; error?: Schemas['Error']; response: Response }>): Promise<T> {
  const { data, error, response } = await request.catch(() => {
    throw new ApiError(t.unreachable, 0);
  });
  if (response.ok) return data as T;
  if (response.status === 401) void session.refresh();
  throw new ApiError(error?.error ?? `HTTP ${response.status}`, response.status, error?.code, error?.field);
}

/** The header that puts a reason into the audit trail. */
export const because = (reason: string) => ({ 'Drover-Reason': encodeURIComponent(reason) });

export const messageOf = (error: unknown) => (error instanceof Error ? error.message : String(error));
