/** Users and permissions, always of the newest state: an installed snapshot replaces it as a whole. */

import type { SessionTable } from "../../core/auth/sessions.js";
import type { MemberCore } from "../../core/member/core.js";
import type { Access } from "../contract.js";

export class LocalAccess implements Access {
  constructor(
    private readonly core: MemberCore,
    readonly sessions: SessionTable,
  ) {}

  get auth() {
    return this.core.state.auth;
  }

  get keys() {
    return this.core.state.access;
  }

  get usage() {
    return this.core.state.usage;
  }

  get standby() {
    return this.core.state.standby;
  }

  get applied() {
    return this.core.applied;
  }
}
