/**
 * Certificates that are renewed in time, or too late, and a new authority. A member that starts when only one of two files is new
 * ends again, and is then started once more.
 */
import { anyMember, type FaultKind, type OfMember } from "./kind.js";

/** A member gets a new key and a certificate for it. */
export const renewCertificate: FaultKind<OfMember> = {
  name: "renew-certificate",
  needs: "tls",
  endsMembers: true,
  draw: anyMember,
  async begin({ member }, { cluster }) {
    await cluster.certificates!.renew(cluster.plan(member));
    return undefined;
  },
};

/** The member's certificate expires after `lifeMs`, unless the fault ends earlier and renews it. */
export const shortCertificate: FaultKind<OfMember & { readonly lifeMs: number }> = {
  name: "short-certificate",
  needs: "tls",
  endsMembers: true,
  draw: (dice, field) => ({ ...anyMember(dice, field), lifeMs: 2_000 + dice.below(8_000) }),
  describe: ({ lifeMs }) => `${lifeMs} ms`,
  async begin({ member, lifeMs }, { cluster }) {
    await cluster.certificates!.renew(cluster.plan(member), lifeMs);
    return () => cluster.certificates!.renew(cluster.plan(member));
  },
};

/** A second authority is trusted, then everybody has a certificate from it, then the first one is trusted no longer. */
export const replaceAuthority: FaultKind<{ readonly stepMs: number }> = {
  name: "replace-authority",
  isRare: true,
  needs: "tls",
  endsMembers: true,
  draw: (dice) => ({ stepMs: 500 + dice.below(2_000) }),
  describe: ({ stepMs }) => `in steps of ${stepMs} ms`,
  async begin({ stepMs }, { cluster }) {
    await cluster.certificates!.replaceAuthority(stepMs);
    return undefined;
  },
};
