import { isIPv6 } from "node:net";
import type { CacheFile } from "./cache.js";
import { UnavailableError } from "./errors.js";
import type { Query } from "./transport.js";
import { type Context, pollSeconds, Worker } from "./worker.js";

export interface Instance {
  id: string;
  /** Its first endpoint. */
  url: string;
  zone?: string | null;
  version?: string | null;
  /** Its share of this caller's calls. */
  weight: number;
  tags: readonly string[];
  metadata: Readonly<Record<string, string>>;
}

/** Filters for the instances. */
export interface DiscoverOptions {
  environment?: string;
  zone?: string;
  tags?: readonly string[];
}

interface InstanceList {
  instances: (Omit<Instance, "url"> & { endpoints: { scheme: string; host: string; port: number }[] })[];
}

interface Answer extends InstanceList {
  revision: number;
  view: string;
}

/** The instances of a service that take calls from this process. */
export class Discovery extends Worker {
  readonly #service: string;
  readonly #file?: CacheFile;
  #query: Query;
  #instances: Instance[] = [];

  /** @internal */
  constructor(context: Context, service: string, { environment, zone, tags = [] }: DiscoverOptions) {
    super(context, `instances of ${service}`);
    const selection = { environment, zone, tag: tags, callerZone: context.zone, callerRegion: context.region };
    this.#service = service;
    this.#query = { ...selection, healthy: "true", routed: "true" };
    this.#file = context.cache.file(`instances-${service}`, JSON.stringify([service, selection]));
  }

  /** While no server answers, it is the last list. */
  get instances(): readonly Instance[] {
    return this.#instances;
  }

  /** Chooses the instance for one call, at random by weight. Without any, it throws an `UnavailableError`. */
  pick(): Instance {
    let rest = Math.floor(Math.random() * this.#instances.reduce((sum, { weight }) => sum + weight, 0));
    for (const instance of this.#instances) {
      rest -= instance.weight;
      if (rest < 0) return instance;
    }
    throw new UnavailableError(`No instance of ${this.#service} takes calls.`, "no_instance");
  }

  /** @internal */
  async start(): Promise<this> {
    try {
      await this.step(0);
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      const saved = await this.#file?.load(instancesIn);
      if (!saved) throw error;
      this.#instances = saved;
      this.warn(`starting with the saved list: ${error.message}`);
    }
    void this.run();
    return this;
  }

  protected async step(wait = pollSeconds): Promise<void> {
    const call = { query: this.#query, wait, signal: this.signal };
    const answer = await this.context.transport.request<Answer>("GET", ["services", this.#service, "instances"], call);
    this.#instances = instancesIn(answer);
    this.#query = { ...this.#query, since: answer.revision, view: answer.view };
    await this.#file?.save({ instances: answer.instances });
  }
}

function instancesIn({ instances }: InstanceList): Instance[] {
  return instances.flatMap(({ id, endpoints: [first], zone, version, weight, tags, metadata }) => {
    if (!first) return [];
    const url = `${first.scheme}://${isIPv6(first.host) ? `[${first.host}]` : first.host}:${first.port}`;
    return { id, url, zone, version, weight, tags, metadata };
  });
}
