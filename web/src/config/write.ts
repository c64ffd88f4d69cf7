// What the forms write. They only insert lines, so the rest of the text stays as its author wrote it.
import { type Block, lineStart, marginAt, named, outline, withoutComments } from './outline.ts';

export interface Server {
  address: string;
  port: string;
  weight: string;
}

export const checks = ['tcp', 'http', 'https', 'writer', 'reader', 'none'] as const;

export interface Service {
  address: string;
  port: string;
  protocol: string;
  method: string;
  scheduler: string;
  servers: string[];
  serverPort: string;
  check: (typeof checks)[number];
  path: string;
  /** The VRRP instance that gets the address, or empty. */
  instance: string;
}

/** A text with new lines, and the number of the first. */
export interface Written {
  text: string;
  line: number;
}

type Lines = (string | Lines)[];

/** Indents nested lines by the text's own step. */
function render(text: string, lines: Lines, margin: string, conditions = ''): string {
  const step = /\{.*\n+([ \t]+)\S/.exec(text)?.[1] ?? '    ';
  const each = (line: Lines[number]) =>
    typeof line === 'string' ? margin + conditions + line : render(text, line, margin + step, conditions);
  return lines.map(each).filter(Boolean).join('\n');
}

/** Puts lines after the brace at a position, and after the comment on its line. */
function insertAfter(text: string, brace: number, lines: string): Written {
  const rest = /^[ \t]*(?:[#!].*)?(?=\n|$)/.exec(text.slice(brace + 1))?.[0];
  const at = brace + 1 + (rest?.length ?? 0);
  const before = `${text.slice(0, at)}\n`;
  return { text: before + lines + (rest === undefined ? '\n' : '') + text.slice(at), line: before.split('\n').length };
}

/** Puts lines at the end of a block. */
function append(text: string, block: Block, lines: Lines): Written {
  const added = render(text, [lines], marginAt(text, block.start), block.conditions);
  const start = lineStart(text, block.close);
  const alone = /^[ \t]*(?:@\S+[ \t]+)*$/.test(text.slice(start, block.close));
  const before = alone ? text.slice(0, start) : `${text.slice(0, block.close)}\n`;
  const after = alone ? text.slice(start) : marginAt(text, block.start) + block.conditions + text.slice(block.close);
  return { text: `${before}${added}\n${after}`, line: before.split('\n').length };
}

function serverLines({ address, port, weight }: Server, check: Service['check'], path = '/'): Lines {
  const url = [`url {`, [`path ${path}`], '}', 'connect_timeout 3'];
  const lines = {
    tcp: ['TCP_CHECK {', ['connect_timeout 3'], '}'],
    http: ['HTTP_GET {', url, '}'],
    https: ['SSL_GET {', url, '}'],
    writer: ['MYSQL_CHECK {', ['role writer'], '}'],
    reader: ['MYSQL_CHECK {', ['role reader'], '}'],
    none: [],
  }[check];
  return [`real_server ${address} ${port} {`, [`weight ${weight}`, ...lines], '}'];
}

/** Returns the server of a service whose checks a new one gets. */
export const modelOf = (service: Block) =>
  named(service.blocks, 'real_server').findLast(
    ({ words, conditions }) => conditions === service.conditions && /^[\da-f.:]+$/i.test(words[1] ?? ''),
  );

/** Returns the protocol that a service's block names, or nothing. */
export const protocolOf = (text: string, { open, close }: Block) =>
  /(?<=[\s{])protocol[ \t]+(\w+)/.exec(withoutComments(text.slice(open, close)))?.[1]?.toUpperCase();

/** Returns the check that a protocol's servers get by default. A TCP check would fail on those of UDP and SCTP. */
export const defaultCheck = (protocol = 'TCP'): Service['check'] => (protocol === 'TCP' ? 'tcp' : 'none');

/** Adds a server to a service, as a copy of its last one. */
export function addServer(text: string, service: Block, server: Server): Written {
  const model = modelOf(service);
  if (!model) return append(text, service, serverLines(server, defaultCheck(protocolOf(text, service))));
  const [, address = '', port = ''] = model.words;
  const head = text
    .slice(model.start, model.open)
    .replace(/(real_server\s+)\S+(?:[ \t]+\d+)?/, `$1${server.address} ${server.port}`.trim());
  const value = (keyword: string, old: string) =>
    new RegExp(`(?<=[\\s{]${keyword}[ \\t]+)${old.replace(/\W/g, '\\$&')}(?=[\\s}])`, 'g');
  let copy = withoutComments(marginAt(text, model.start) + head + text.slice(model.open, model.close + 1))
    .replace(value('connect_ip', address), server.address)
    .replace(value('connect_port', port), server.port);
  const weight = /(?<=[\s{]weight[ \t]+)[^\s}]+/;
  const [own] = outline(copy) ?? [];
  const nested = (at: number) => own?.blocks.some(({ open, close }) => open < at && at < close);
  const at = [...copy.matchAll(new RegExp(weight, 'g'))].find(({ index }) => !nested(index));
  if (at) copy = copy.slice(0, at.index) + server.weight + copy.slice(at.index + at[0].length);
  else if (own && server.weight !== '1') {
    const line = render(text, [[`weight ${server.weight}`]], marginAt(text, model.start), model.conditions);
    copy = insertAfter(copy, own.open, line).text;
  }
  return insertAfter(text, model.close, copy);
}

/** Adds a service at the end of the text, and its address to a VRRP instance. */
export function addService(text: string, service: Service): Written {
  const { address, port, servers, serverPort, check, path } = service;
  for (const instance of named(outline(text), 'vrrp_instance').reverse()) {
    if (instance.words[1] !== service.instance || holds(text, instance, address)) continue;
    const [list] = named(instance.blocks, 'virtual_ipaddress');
    text = (list ? append(text, list, [address]) : append(text, instance, ['virtual_ipaddress {', [address], '}'])).text;
  }
  const [kind, algo] = /\blvs_(?:sched|method)\b/.test(text) ? ['lvs_method', 'lvs_sched'] : ['lb_kind', 'lb_algo'];
  const interval = { writer: '0.05', reader: '0.5' }[check as string] ?? '5';
  const lines = [
    `virtual_server ${address} ${port} {`,
    [`protocol ${service.protocol}`, `${kind} ${service.method}`, `${algo} ${service.scheduler}`, `delay_loop ${interval}`],
    servers.flatMap((address) => serverLines({ address, port: serverPort, weight: '1' }, check, path)),
    '}',
  ];
  const before = text && text + '\n\n'.slice(/\n{0,2}$/.exec(text)?.[0].length);
  return { text: `${before}${render(text, lines, '')}\n`, line: before.split('\n').length };
}

/** Reports whether a VRRP instance has an address already. */
export const holds = (text: string, instance: Block, address: string) =>
  instance.blocks.some(
    ({ words, open, close }) =>
      words[0]?.startsWith('virtual_ipaddress') &&
      withoutComments(text.slice(open, close))
        .split(/[\s{/]/)
        .includes(address),
  );

/** Reports whether a word is an IPv4 or IPv6 address. */
export const isAddress = (word: string) =>
  word.includes(':')
    ? /^[\da-f:.]+$/i.test(word) && URL.canParse(`http://[${word}]`)
    : /^(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(?:\.(?!$)|$)){4}$/.test(word);
