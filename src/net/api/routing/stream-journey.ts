/** A stream of requests: it is served here, forwarded from its start, or moved to another member while it runs. */
import type { RequestStream, ResponseSink } from "../../../http2/rpc.js";
import type { Journey, Plan } from "./journey.js";
import { ForwardedResponses, type Handover, SwitchedRequests } from "./streams.js";
import type { Forwarding } from "./target.js";

export interface StreamEnds<Request> {
  readonly requests: RequestStream<Request>;
  readonly serve: (requests: RequestStream<Request>) => Promise<void>;
  readonly encodeRequest: (request: Request) => Uint8Array;
  /** Takes the responses of another member. */
  readonly sink: ResponseSink<Uint8Array>;
}

interface Accepted extends Forwarding {
  readonly plan: Plan;
  readonly responses: ForwardedResponses;
}

export class StreamJourney<Request> {
  private readonly requests: SwitchedRequests<Request>;
  private state: "here" | "moving" | "moved" | "ended" = "here";

  constructor(
    private readonly journey: Journey,
    private readonly ends: StreamEnds<Request>,
  ) {
    this.requests = new SwitchedRequests(ends.requests);
  }

  run(): Promise<void> {
    return this.journey.run({
      serve: () => this.serve(),
      forward: async (plan) => this.relay(await this.open(plan), { requests: [], isNews: () => true }),
      isRepeatable: false,
    });
  }

  private serve(): Promise<void> {
    const { promise, resolve } = resolvers();
    const served = this.ends.serve(this.requests);
    const end = (): void => {
      if (this.state === "moved") return;
      this.state = "ended";
      resolve(served);
    };
    served.then(end, end);
    return this.journey.reviewing(() => this.review(resolve), promise);
  }

  private review(continueWith: (rest: Promise<void>) => void): void {
    if (this.state !== "here") return;
    const plan = this.journey.plan();
    // A stream that must not be served here any longer cannot wait for the other member.
    if (plan?.route !== "forward" || !plan.isTolerated || !this.requests.isMovable) {
      this.interrupt();
      return;
    }
    this.state = "moving";
    this.open(plan).then(
      (accepted) => {
        if (this.state === "ended") return accepted.relayed.cancel();
        this.state = "moved";
        continueWith(this.relay(accepted, this.requests.handOver()));
      },
      () => {
        if (this.state === "ended") return;
        this.state = "here";
        this.interrupt();
      },
    );
  }

  private interrupt(): void {
    const error = this.journey.interruption();
    if (error === undefined) return;
    this.requests.prepareResume();
    this.journey.routed.call.abort(error);
  }

  /** Resolves when the other member has accepted the stream. Until then no request is taken. */
  private async open(plan: Plan): Promise<Accepted> {
    const responses = new ForwardedResponses(this.ends.sink);
    const forwarding = await this.journey.open(plan, responses);
    await Promise.race([responses.accepted, forwarding.relayed.ended]);
    return { ...forwarding, plan, responses };
  }

  private relay(accepted: Accepted, { requests, isNews }: Handover<Request>): Promise<void> {
    const { journey, ends } = this;
    const { relayed, responses, plan } = accepted;
    responses.isNews = isNews;
    this.requests
      .relay(relayed, ends.encodeRequest, requests)
      .catch((error) => journey.routed.call.abort(error));
    return journey.reviewing(() => journey.recall(plan, accepted), relayed.ended);
  }
}

/** Node.js 20 has no `Promise.withResolvers`. */
function resolvers(): {
  readonly promise: Promise<void>;
  readonly resolve: (outcome: Promise<void>) => void;
} {
  let resolve!: (outcome: Promise<void>) => void;
  const promise = new Promise<void>((settle) => {
    resolve = settle;
  });
  return { promise, resolve };
}
