// What the pages use of htm and preact, whose file has no types.
type Setter<T> = (next: T | ((before: T) => T)) => void;

export function html(strings: TemplateStringsArray, ...values: unknown[]): any;
export function render(what: unknown, where: Element): void;
export function useState<T>(first?: T): [T, Setter<T>];
export function useReducer<T>(reduce: (before: T) => T, first: T): [T, () => void];
export function useMemo<T>(make: () => T, inputs?: unknown[]): T;
export function useRef<T = any>(first?: T): { current: T };
export function useEffect(effect: () => void | (() => void), inputs?: unknown[]): void;
export function useLayoutEffect(effect: () => void | (() => void), inputs?: unknown[]): void;
export class Component {
  constructor(props?: any);
  props: any;
  shouldComponentUpdate?(next: any): boolean;
  render(props: any): any;
}
