------------------------------ MODULE EarlyCommit ------------------------------
\* Raft among three voters, with the rule of src/core/raft/early-commit.ts: a follower commits an entry of the current term that is on
\* its own disk and that the leader has announced. The model has asynchronous and torn writes, crashes, elections, and a read.
\*
\* There is no set of messages. `sent` remembers what was said in each term, and any of it can arrive at any later time, any number of
\* times, or never. A log is a sequence of terms. There are no clocks.
EXTENDS Naturals, Sequences, TLC

CONSTANTS Member, Nobody, TermMax, LengthMax,
          Mistake   \* "none", or one of those named below, each of which must break an invariant

VARIABLES role, term, log,  \* in memory
          disk,             \* the term and the log that survive a crash
          sent,             \* by term: the leader, its log, commit index and announced index, and each member's acknowledgement
          answered,         \* the longest log that any member has committed
          isConsistent,     \* FALSE once a member has committed something else
          read
vars == <<role, term, log, disk, sent, answered, isConsistent, read>>

Max(a, b) == IF a > b THEN a ELSE b
IsPrefix(a, b) == Len(a) <= Len(b) /\ SubSeq(b, 1, Len(a)) = a
LastTerm(l) == IF l = <<>> THEN 0 ELSE l[Len(l)]
IsUpToDate(a, b) == LastTerm(a) > LastTerm(b) \/ (LastTerm(a) = LastTerm(b) /\ Len(a) >= Len(b))
IsOnDisk(m, index) == IsPrefix(SubSeq(log[m], 1, index), disk[m].log)

Unsaid == [leader |-> Nobody, log |-> <<>>, commit |-> 0, announced |-> 0, acknowledged |-> [m \in Member |-> 0]]

Init ==
    /\ role = [m \in Member |-> "follower"]
    /\ term = [m \in Member |-> 0]
    /\ log = [m \in Member |-> <<>>]
    /\ disk = [m \in Member |-> [term |-> 0, log |-> <<>>]]
    /\ sent = [t \in 1..TermMax |-> Unsaid]
    /\ answered = <<>>
    /\ isConsistent = TRUE
    /\ read = [step |-> "none"]

-------------------------------------------------------------------------------
\* Ordinary Raft. A vote leaves after it is durable, with all writes before it.

\* An election is one step: the candidate's log cannot change while it waits, and a lost election only raises terms.
Elect(m, voter, t) ==
    /\ t = 1 + Max(term[m], term[voter]) /\ IsUpToDate(log[m], log[voter])
    /\ role' = [role EXCEPT ![m] = "leader", ![voter] = "follower"]
    /\ term' = [term EXCEPT ![m] = t, ![voter] = t]
    /\ disk' = [disk EXCEPT ![m] = [term |-> t, log |-> log[m]], ![voter] = [term |-> t, log |-> log[voter]]]
    /\ sent' = [sent EXCEPT ![t].log = log[m], ![t].leader = m]
    /\ UNCHANGED <<log, answered, isConsistent, read>>

\* The entry leaves before the leader's own sync.
Propose(m) ==
    /\ role[m] = "leader" /\ Len(log[m]) < LengthMax
    /\ log' = [log EXCEPT ![m] = Append(@, term[m])]
    /\ sent' = [sent EXCEPT ![term[m]].log = log'[m]]
    /\ UNCHANGED <<role, term, disk, answered, isConsistent, read>>

Replicate(m, t, length) ==
    /\ t > term[m] \/ (t = term[m] /\ role[m] # "leader")
    /\ length <= Len(sent[t].log)
    /\ role' = [role EXCEPT ![m] = "follower"]
    /\ term' = [term EXCEPT ![m] = t]
    /\ LET entries == SubSeq(sent[t].log, 1, length) IN log' = [log EXCEPT ![m] = IF IsPrefix(entries, @) THEN @ ELSE entries]
    /\ UNCHANGED <<disk, sent, answered, isConsistent, read>>

\* Only acknowledgements of entries of the current term matter.
Sync(m) ==
    /\ disk' = [disk EXCEPT ![m] = [term |-> term[m], log |-> log[m]]]
    /\ sent' = IF term[m] > 0 /\ LastTerm(log[m]) = term[m] THEN [sent EXCEPT ![term[m]].acknowledged[m] = Len(log[m])] ELSE sent
    /\ UNCHANGED <<role, term, log, answered, isConsistent, read>>

\* A torn write has the entries, but not the term that comes after them.
Crash(m) ==
    \E kept \in {disk[m].log, log[m]} :
        /\ role' = [role EXCEPT ![m] = "follower"]
        /\ term' = [term EXCEPT ![m] = disk[m].term]
        /\ log' = [log EXCEPT ![m] = kept]
        /\ disk' = [disk EXCEPT ![m].log = kept]
        /\ UNCHANGED <<sent, answered, isConsistent, read>>

Answer(entries) ==
    /\ answered' = IF IsPrefix(answered, entries) THEN entries ELSE answered
    /\ isConsistent' = (IsPrefix(answered, entries) \/ IsPrefix(entries, answered))

CommitAtLeader(m, index) ==
    /\ role[m] = "leader" /\ index \in (sent[term[m]].commit + 1)..Len(log[m]) /\ log[m][index] = term[m]
    /\ \E a, b \in Member : a # b /\ \A each \in {a, b} : sent[term[m]].acknowledged[each] >= index
    /\ sent' = [sent EXCEPT ![term[m]].commit = index]
    /\ Answer(SubSeq(log[m], 1, index))
    /\ UNCHANGED <<role, term, log, disk, read>>

-------------------------------------------------------------------------------
\* The rule

\* The step in which an announcement is sent. The leader may take it late or never, and only then does the index bound reads.
Announce(m, index) ==
    /\ role[m] = "leader" /\ index \in (sent[term[m]].announced + 1)..Len(log[m])
    /\ index > sent[term[m]].commit
    /\ IsOnDisk(m, index) \/ Mistake = "announcedBeforeSync"
    /\ sent' = [sent EXCEPT ![term[m]].announced = index]
    /\ UNCHANGED <<role, term, log, disk, answered, isConsistent, read>>

CommitAtFollower(m, index) ==
    /\ role[m] = "follower" /\ term[m] > 0
    /\ index <= Len(log[m]) /\ index <= sent[term[m]].announced
    /\ IsPrefix(SubSeq(log[m], 1, index), sent[term[m]].log)
    /\ log[m][index] = term[m] \/ Mistake = "entryOfEarlierTerm"
    /\ IsOnDisk(m, index) \/ Mistake = "committedBeforeSync"
    /\ disk[m].term = term[m] \/ Mistake = "termNotDurable"
    \* A leader that has restarted is a follower, but gets no announcement from itself.
    /\ sent[term[m]].leader # m
    /\ Answer(SubSeq(log[m], 1, index))
    /\ UNCHANGED <<role, term, log, disk, sent, read>>

-------------------------------------------------------------------------------
\* A linearizable read. It must see `floor`, the last entry that was answered when it began. Another member confirms the leader: with
\* its ReadIndex request, before the leader takes the index, or with its response to a heartbeat afterwards.

ServesReads(m) == role[m] = "leader" /\ sent[term[m]].commit > 0

\* A read is served at the leader's index, or after an entry of a later term (src/core/member/reads.ts). Both must come after `floor`.
WouldSee(m, floor) ==
    LET own == sent[term[m]]
        index == IF Mistake = "readIgnoresAnnounced" THEN own.commit ELSE Max(own.commit, own.announced)
    IN  index >= floor /\ answered[floor] <= term[m]

ForwardRead(m) ==
    /\ role[m] = "follower"
    /\ read' = [step |-> "forwarded", floor |-> Len(answered), from |-> m, term |-> term[m]]

\* Only a read that would be stale is followed further.
BeginStaleRead(m) ==
    /\ ServesReads(m) /\ ~WouldSee(m, Len(answered))
    /\ read' = [step |-> "stale", from |-> m, term |-> term[m]]

Read ==
    /\ read.step = "none" /\ answered # <<>>
    /\ \E m \in Member : ForwardRead(m) \/ BeginStaleRead(m)
    /\ UNCHANGED <<role, term, log, disk, sent, answered, isConsistent>>

-------------------------------------------------------------------------------
Next ==
    \/ Read
    \/ \E m \in Member :
        \/ Propose(m) \/ Sync(m) \/ Crash(m)
        \/ \E voter \in Member \ {m}, t \in 1..TermMax : Elect(m, voter, t)
        \/ \E index \in 1..LengthMax :
            \/ CommitAtLeader(m, index) \/ Announce(m, index) \/ CommitAtFollower(m, index)
            \/ \E t \in 1..TermMax : Replicate(m, t, index)

Spec == Init /\ [][Next]_vars
Symmetry == Permutations(Member)

\* States are the same if they differ only in what nobody can use any more.
StillMatters(t) ==
    IF \E m \in Member : role[m] = "leader" /\ term[m] = t THEN sent[t]
    ELSE IF \A m \in Member : disk[m].term > t THEN Unsaid
    ELSE [Unsaid EXCEPT !.leader = sent[t].leader, !.log = sent[t].log, !.announced = sent[t].announced]
View == <<role, term, log, disk, [t \in 1..TermMax |-> StillMatters(t)], answered, isConsistent, read>>

\* No two members commit different entries at one index.
OneHistory == isConsistent

\* What was answered stays on two disks, and in the log of each leader from its term on.
AnsweredIsKept ==
    /\ \E a, b \in Member : a # b /\ IsPrefix(answered, disk[a].log) /\ IsPrefix(answered, disk[b].log)
    /\ \A m \in Member : (role[m] = "leader" /\ term[m] >= LastTerm(answered)) => IsPrefix(answered, log[m])

\* A read leaves out what a follower reports not to have on disk (src/core/raft/leader-reads.ts). That is safe at any time after the read
\* began: what was answered in a leader's term is below its commit index, or announced and on the disk of a follower.
ReportsCoverAnswered ==
    \A m \in Member :
        (ServesReads(m) /\ answered # <<>> /\ LastTerm(answered) <= term[m] /\ Len(answered) > sent[term[m]].commit) =>
            /\ sent[term[m]].announced >= Len(answered)
            /\ \E other \in Member \ {m} : IsPrefix(answered, disk[other].log) /\ IsPrefix(answered, log[other])

\* No member would confirm a stale read, and a forwarded one is never stale.
ReadSeesAnswered ==
    \A m \in Member :
        /\ (read.step = "stale" /\ m # read.from) => term[m] > read.term
        /\ (read.step = "forwarded" /\ m # read.from /\ ServesReads(m) /\ read.term <= term[m]) => WouldSee(m, read.floor)
===============================================================================
