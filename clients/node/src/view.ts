import type { Query } from "./transport.js";

export interface ViewOptions {
  /** The configurations to stack, if not "application". */
  names?: readonly string[];
  /** They select overlays and rollout steps. */
  labels?: Readonly<Record<string, string>>;
}

/** Which settings a service reads. */
export interface View {
  scope: string;
  path: string[];
  query: Query;
  key: string;
}

export function viewOf(scope: string, { names = [], labels = {} }: ViewOptions): View {
  if (!/^[^/]+\/[^/]+$/.test(scope)) {
    throw new TypeError(`'${scope}' is not APPLICATION/ENVIRONMENT, such as 'orders/prod'.`);
  }
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${value}`);
  return {
    scope,
    path: ["apps", ...scope.split("/"), "effective"],
    query: { name: names, label: pairs },
    key: `${scope}/${names.join("+")}@${pairs.toSorted().join(",")}`,
  };
}
