/**
 * The certificates of a cluster under test and of its clients, and their renewal while both run. Each member has its own files,
 * as cert-manager and certbot keep them. A new file is copied over the old one in chunks, one file after the other, so a member may
 * find half a certificate, or a new one with the old key.
 */
import { X509Certificate } from "node:crypto";
import { open, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { connect as connectTls } from "node:tls";
import { InOrder } from "../../../src/base/async/in-order.js";
import { until } from "../clients/raw-client.js";
import { patienceMs } from "../patience.js";
import type { ClusterPlan, MemberPlan } from "../processes/cluster.js";
import { type Authority, type KeyPair, makeAuthority } from "./certificates.js";

const pieceGapMs = 50;
const fileGapMs = 500;
const readMsMax = 30_000;
const forServers = "subjectAltName=IP:127.0.0.1";
/** Without a common name, so that only a token names a user. */
const clientSubject = "/O=clients";
const forClients = "extendedKeyUsage=clientAuth";

export class RenewableCertificates {
  /** The members, with their files. */
  readonly members: readonly MemberPlan[];
  private readonly newest = new Map<MemberPlan, KeyPair>();
  private authority = makeAuthority();
  private trusted: readonly Authority[] = [this.authority];
  private client = this.authority.issue(clientSubject, forClients);
  /** Two renewals at once would mix the certificate of one with the key of the other. */
  private readonly renewals = new InOrder();

  private constructor({ members, directory }: ClusterPlan) {
    this.members = members.map((member) => {
      const file = (name: string): string => join(directory.path, name);
      const pair = (name: string) => ({ cert: file(`${name}.crt`), key: file(`${name}.key`) });
      const { name } = member;
      return { ...member, tls: { ca: file(`${name}-ca.crt`), server: pair(name), client: pair("client") } };
    });
  }

  static async issue(plan: ClusterPlan): Promise<RenewableCertificates> {
    const certificates = new RenewableCertificates(plan);
    for (const member of certificates.members) {
      await writeFile(member.tls!.ca, certificates.caPem);
      const pair = await certificates.issueServer(member);
      await writeFile(member.tls!.server.cert, pair.cert);
      await writeFile(member.tls!.server.key, pair.key);
    }
    await certificates.writeClient();
    return certificates;
  }

  /** What a client needs now. */
  get forClient(): Readonly<Record<"caPem" | "certPem" | "keyPem", Buffer>> {
    return { caPem: this.caPem, certPem: this.client.cert, keyPem: this.client.key };
  }

  /** The same with a common name, which the members take for the name of the user. */
  forUser(name: string): RenewableCertificates["forClient"] {
    const { cert, key } = this.authority.issue(name, forClients);
    return { caPem: this.caPem, certPem: cert, keyPem: key };
  }

  /** Gives a member a certificate with a new key. Without `lifeMs` it outlives the run. */
  renew(member: MemberPlan, lifeMs?: number): Promise<void> {
    return this.renewals.run(async () => {
      const pair = await this.issueServer(member, lifeMs);
      await copyOver(member.tls!.server.cert, pair.cert);
      await delay(fileGapMs);
      await copyOver(member.tls!.server.key, pair.key);
    });
  }

  /**
   * Replaces the CA: everybody trusts the new one too, then all get certificates from it, then nobody trusts the old one.
   * `stepMs` lie between these steps.
   */
  replaceAuthority(stepMs: number): Promise<void> {
    return this.renewals.run(async () => {
      const [old, next] = [this.authority, makeAuthority()];
      await this.trust([old, next]);
      await delay(stepMs);
      this.authority = next;
      this.client = await next.issueLater(clientSubject, forClients);
      await this.writeClient();
      for (const member of this.members) {
        const pair = await this.issueServer(member);
        await copyOver(member.tls!.server.key, pair.key);
        await delay(pieceGapMs);
        await copyOver(member.tls!.server.cert, pair.cert);
      }
      await delay(stepMs);
      await this.trust([next]);
      old.close();
    });
  }

  /** Throws unless each member soon shows its newest certificate to a new connection, at both ports. */
  verify(): Promise<void> {
    return this.renewals.run(async () => {
      for (const member of this.members)
        for (const port of [member.clientPort, member.peerPort]) {
          const { fingerprint256 } = new X509Certificate(this.newest.get(member)!.cert);
          let shown = "";
          // On a busy host, reading the files takes longer than a connection waits for them. The old ones may fail the handshake.
          const isNew = async (): Promise<boolean> => {
            shown = await this.shownAt(port).catch(String);
            return shown === fingerprint256;
          };
          await until(isNew, readMsMax).catch(() => {
            throw new Error(`${member.name} does not show its new certificate at port ${port}: ${shown}`);
          });
        }
    });
  }

  /** Removes the CAs. The files of the members go with their cluster. */
  close(): void {
    for (const authority of this.trusted) authority.close();
  }

  private get caPem(): Buffer {
    return Buffer.concat(this.trusted.map(({ ca }) => ca));
  }

  private async trust(authorities: readonly Authority[]): Promise<void> {
    this.trusted = authorities;
    for (const member of this.members) await copyOver(member.tls!.ca, this.caPem);
  }

  private async issueServer(member: MemberPlan, lifeMs?: number): Promise<KeyPair> {
    const days = lifeMs === undefined ? undefined : lifeMs / 86_400_000;
    const pair = await this.authority.issueLater(member.name, forServers, days);
    this.newest.set(member, pair);
    return pair;
  }

  private async writeClient(): Promise<void> {
    const { client } = this.members[0]!.tls!;
    await writeFile(client.cert, this.client.cert);
    await writeFile(client.key, this.client.key);
  }

  private shownAt(port: number): Promise<string> {
    const { caPem: ca, certPem: cert, keyPem: key } = this.forClient;
    return new Promise((resolve, reject) => {
      const socket = connectTls({ host: "127.0.0.1", port, ca, cert, key }, () => {
        resolve(socket.getPeerX509Certificate()!.fingerprint256);
        socket.destroy();
      });
      socket.setTimeout(patienceMs, () => socket.destroy(new Error(`no answer at port ${port}`)));
      socket.once("error", reject);
    });
  }
}

/** Writes in two chunks, as a slow copy does. */
async function copyOver(path: string, content: Buffer): Promise<void> {
  await using file = await open(path, "w");
  const half = content.length >> 1;
  await file.write(content.subarray(0, half));
  await delay(pieceGapMs);
  await file.write(content.subarray(half));
}
