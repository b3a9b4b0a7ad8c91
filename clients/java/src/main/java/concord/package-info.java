/** Live settings and service discovery from Concord. Start with {@link concord.ConcordClient}. */
package concord;
