/**
 * Decides for each certificate of the directory whether it stays, is renewed, or gets a new key.
 *
 *     The certificate                                          Then
 *     is missing                                               it is issued, for the folder's key if there is one
 *     is revoked, or its user is                               a new key
 *     is of the old CA in a rotation                           a new key; a member waits until all trust the new CA
 *     is due by `Renewal`, or lacks the mark for JSON logins   it is renewed, with the same name and key
 */
import { createPublicKey, type X509Certificate } from "node:crypto";
import { assert } from "../../base/assert.js";
import { commonNameOf } from "../../http2/tls/certificate-name.js";
import { hasIssued } from "../../tls/certificate-chain.js";
import { isForJsonLogin } from "../../tls/json-login.js";
import { cliError } from "../failure.js";
import { certificateOf, isOld, type Leaf, newKey, privateKeyOf, signerOf, signLeaf } from "./certificates.js";
import type { Draft } from "./draft.js";
import { appOf, type Plan, revokedUsersOf } from "./plan.js";
import { isRevoked } from "./revocations.js";

/** Which existing certificates are renewed. "old" leaves those of the last day, so that a second run changes nothing. */
export type Renewal = "none" | "old" | "all";

/** Errors: CliFailure. */
export function issue(draft: Draft, plan: Plan, leaf: Leaf, renewal: Renewal): void {
  if (!draft.has(`${leaf.path}.crt`)) {
    draft.add(`${leaf.path}.key`, newKey());
    certifyKey(draft, leaf);
    return;
  }
  const old = certificateOf(draft, leaf.path);
  const action = actionFor(draft, plan, leaf, old, renewal);
  if (action === "renew") renew(draft, leaf, old);
  if (action !== "replace key") return;
  assert(leaf.holder !== "root" || plan.rotation !== undefined, "only a rotation replaces root's key");
  replaceKey(draft, leaf);
}

function actionFor(
  draft: Draft,
  plan: Plan,
  leaf: Leaf,
  old: X509Certificate,
  renewal: Renewal,
): "keep" | "renew" | "replace key" {
  const name = commonNameOf(old) ?? "";
  if (leaf.holder === "member" && isRevoked(draft, old)) return "replace key";
  if (leaf.holder === "app" && isOfApp(old, leaf) && revokedUsersOf(plan).includes(name))
    return "replace key";
  if (plan.rotation !== undefined && !hasIssued(certificateOf(draft, leaf.ca), old)) {
    const isValid = Date.parse(old.validTo) > Date.now();
    return leaf.holder === "member" && plan.rotation.phase === "trust" && isValid ? "keep" : "replace key";
  }
  if (leaf.isForJson && name === leaf.commonName && !isForJsonLogin(old)) return "renew";
  return renewal === "all" || (renewal === "old" && isOld(old)) ? "renew" : "keep";
}

/** Renews a certificate without its private key, which the operator may have moved to its user. */
function renew(draft: Draft, leaf: Leaf, old: X509Certificate): void {
  const signer = signerOf(draft, leaf.ca);
  // The folder may belong to an application, which could otherwise choose its user.
  if (!hasIssued(certificateOf(draft, leaf.ca), old))
    throw cliError(
      `${draft.pathOf(leaf.path)}.crt is not from ${draft.pathOf(leaf.ca)}.crt, so it is not renewed; delete it to get a new one`,
    );
  // A folder that was copied or renamed must not make its key that of another user, or give it another's mark.
  const commonName = commonNameOf(old) ?? leaf.commonName;
  const isForJson =
    commonName === leaf.commonName && leaf.holder === "app" && (leaf.isForJson || isForJsonLogin(old));
  signLeaf(draft, { ...leaf, commonName, isForJson }, old.publicKey, signer);
}

/** The key is written first. If the certificate is not, the next command replaces both for the same reason. */
export function replaceKey(draft: Draft, leaf: Leaf): void {
  // The folder may belong to an application, or be a copy, so only its name says which user gets a new key.
  if (
    leaf.holder === "app" &&
    draft.has(`${leaf.path}.crt`) &&
    !isOfApp(certificateOf(draft, leaf.path), leaf)
  )
    throw cliError(
      `${draft.pathOf(leaf.path)}.crt is not that of ${appOf(leaf.commonName)}, so it gets no new key; move that folder away`,
    );
  draft.set(`${leaf.path}.key`, newKey());
  certifyKey(draft, leaf);
}

function isOfApp(certificate: X509Certificate, leaf: Leaf): boolean {
  return appOf(commonNameOf(certificate) ?? "") === appOf(leaf.commonName);
}

function certifyKey(draft: Draft, leaf: Leaf): void {
  signLeaf(draft, leaf, createPublicKey(privateKeyOf(draft, leaf.path)), signerOf(draft, leaf.ca));
}
