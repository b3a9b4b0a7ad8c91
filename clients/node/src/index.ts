export type { Settings } from "./cache.js";
export { Client, type ClientOptions } from "./client.js";
export { ConcordError, RejectedError, UnavailableError } from "./errors.js";
export type { Variant } from "./evaluation.js";
export type { FlagOptions, Flags } from "./flags.js";
export type { DiscoverOptions, Discovery, Instance, RegisterOptions, Registration } from "./registry.js";
export type { SubscribeOptions, Subscription, ViewOptions } from "./subscription.js";
export type { Logger } from "./worker.js";
