/*
 * Elections, appends and faults of one Raft group, under the guards or under the floor. docs/contributing/model.md says
 * what the model leaves out. One process takes all steps, and each request is one step together with its reply.
 */

#include "options.pml"
#include "state.pml"

/* A leader sends to its voters, and to a node that it can add. */
#define isReached(x) \
  (x != a && !r[x].isLost && !r[x].isRestoring && (isIn(x, BEFORE) || isMember(x, a) || hasOwnCommit(a)))

#include "guards.pml"
#include "floor.pml"

#define admits(x, candidateLast) (usesFloor -> floorAdmits(x, candidateLast) : guardsAdmit(x, candidateLast))

/* The runner finds the name of the variable in the message of a failed assertion. */
hidden byte two_leaders, lost_entry, blocked, returned;

#define forbid(violation, isChecked, condition) violation = isChecked && (condition); assert(!violation)
#define lacks(x, n) (prefix(r[x].log ^ committedLog, n) != 0)

/* ---- Elections */

inline appendOwnEntry() {
  r[a].log = r[a].log | (r[a].term << 2 * r[a].length);
  r[a].length++
}

inline win() {
  printf("  %c leads term %d with %d entries\n", name[a], r[a].term, r[a].length);
  forbid(two_leaders, checksLeaders, (wonTerms >> r[a].term) & 1);
  forbid(lost_entry, checksEntries, lacks(a, committed[r[a].term]));
  wonTerms = wonTerms | (1 << r[a].term);
  stepDown(a);
  r[a].role = LEADER;
  if
  :: r[a].length < entries ->
    /* A leader of Ratis that starts during a change appends the new voters alone. */
    appendOwnEntry();
    r[a].finalAt = (isJoint(a) -> r[a].length : r[a].finalAt)
  :: else
  fi
}

/* A candidacy has no effect before its first vote, so a node stands in the step in which it gets that vote. */
#define spentTerm(x) (x == VICTIM -> max(r[x].term, closedTerm) : r[x].term)
#define canStand(x) \
  (spentTerm(x) < terms && r[x].length > 0 && !r[x].isLost && !r[x].isRestoring && mayStand(x) && admits(x, last(x)))
#define isLaterTerm(t) (t > spentTerm(a) && t <= terms)
#define isCandidate(x) (r[x].role == CANDIDATE)

/* The node x would vote for the node a in the term k. While it restores, Ratis does not know its last entry. */
#define canVote(x) \
  (x != a && (k > r[x].term || (k == r[x].term && !r[x].hasVoted)) && isVoter(x, a) && !r[x].isLost \
    && (last(a) >= last(x) || r[x].isRestoring) && admits(x, last(a)) \
    && (x != VICTIM || (k > closedTerm && !(r[a].hasVictimVote && k == r[a].term))))

inline stand() {
  takeTerm(a, k);
  r[a].hasVoted = true;
  r[a].role = CANDIDATE;
  r[a].votes = max(r[a].votes, isVoter(a, a))
}

inline vote() {
  printf("%c votes for %c in term %d\n", name[b], name[a], k);
  stand();
  takeTerm(b, k);
  r[b].hasVoted = true;
  if
  :: 2 * (r[a].votes + 1) > sizeOf(votersOf(a)) ->
    win();
    forbid(returned, checksReturn, isDamaged && b == VICTIM)
  :: else ->
    r[a].votes++;
    r[a].hasVictimVote = r[a].hasVictimVote || (b == VICTIM && mayWipe && !isDamaged)
  fi
}

/* ---- Replication */

/* The leader a commits the entries of its term that a majority has acknowledged. */
inline advanceCommit() {
  for (i : r[a].commit + 1 .. r[a].length) {
    count = 0;
    eachNode(j) { count = count + (isVoter(j, a) && (j == a || ackOf(j, a) >= i)) };
    r[a].commit = (termAt(a, i) == r[a].term && 2 * count > sizeOf(votersOf(a)) -> i : r[a].commit)
  };
  forbid(lost_entry, checksEntries, lacks(a, min(r[a].commit, committed[3])));
  committedLog = (r[a].commit > committed[3] -> prefix(r[a].log, r[a].commit) : committedLog);
  for (i : r[a].term .. 3) { committed[i] = max(committed[i], r[a].commit) };
  printf("  %c has committed %d entries\n", name[a], r[a].commit);
  eachNode(i) {
    forbid(lost_entry, checksEntries, r[i].role == LEADER && lacks(i, committed[r[i].term]));
    r[i].acks = (ackOf(i, a) <= r[a].commit -> r[i].acks & ~(7 << 3 * (r[a].term - 1)) : r[i].acks)
  }
}

/* The node b takes the first n entries of the leader a instead of its own. */
inline copy(n) {
  if
  :: usesGuards -> guardsOnAppend()
  :: else
  fi;
  takeTerm(b, r[a].term);
  stepDown(b);
  takeLog(b, a, n)
}

#define lacksEntry(x, n) (prefix(r[x].log ^ r[a].log, n) != 0)
#define canAppend(x) \
  (r[a].term >= r[x].term && lacksEntry(x, r[a].length) && isReached(x) \
    && (usesFloor -> floorLetsFill(x) : guardsLetFill(x)))

inline append() {
  compare(b, r[a].log);
  shared++;
  printf("%c sends entry %d of term %d to %c\n", name[a], shared, termAt(a, shared), name[b]);
  copy(shared);
  if
  :: termAt(a, shared) == r[a].term && shared > max(r[a].commit, ackOf(b, a)) ->
    r[b].acks = r[b].acks + ((shared - ackOf(b, a)) << 3 * (r[a].term - 1));
    advanceCommit()
  :: else
  fi
}

#define canEndSnapshot(index) (mayInstall && !hasInstalled && index <= r[a].commit && lacksEntry(b, index))
#define isRestoringNode(x) (r[x].isRestoring)

inline install() {
  printf("%c installs a snapshot of %d entries at %c\n", name[a], k, name[b]);
  copy(k);
  hasInstalled = true;
  r[b].isRestoring = true;
  if
  :: usesFloor -> floorOnSnapshot()
  :: else
  fi
}

/* The node that is added has begun its copy. The leader may not know that the node was damaged since. */
#define hasNoCopy(x) (x < nodes && !isIn(x, BEFORE) && r[x].length == 0 && !(x == VICTIM && isDamaged))
#define canChange \
  ((mayAdd || mayRemove) && r[a].jointAt == 0 && r[a].length < entries && hasOwnCommit(a) && isIn(a, AFTER) \
    && !hasNoCopy(0) && !hasNoCopy(1) && !hasNoCopy(2) && !hasNoCopy(3) && !hasNoCopy(4))
#define canEndChange (isJoint(a) && r[a].commit >= r[a].jointAt && r[a].length < entries)

/* ---- Faults */

inline keepEntries(n) {
  stepDown(VICTIM);
  isDamaged = true;
  r[VICTIM].isRestoring = false;
  takeLog(VICTIM, VICTIM, n)
}

inline wipe() {
  printf("%c starts on an empty disk\n", name[VICTIM]);
  keepEntries(0);
  closedTerm = (votesOnce -> r[VICTIM].term : 0);
  r[VICTIM].term = 0;
  r[VICTIM].hasVoted = false;
  r[VICTIM].floor = 0;
  eachNode(i) { r[i].oldLength = (usesFloor && r[i].role == LEADER -> r[i].length : 0) }
}

/*
 * The start keeps k entries, and the last entry that the log had is in doubt. The option "tear" adds two cases with more
 * doubt: a torn entry follows the whole log, or the damage hides where the log ended, so that every entry is in doubt.
 */
#define canKeep(n) (n < r[VICTIM].length + mayTear)

inline cut(isEndKnown) {
  printf("%c starts, and cuts its log of %d entries to %d\n", name[VICTIM], r[VICTIM].length, k);
  position = (isEndKnown -> last(VICTIM) + (k == r[VICTIM].length) : UNKNOWN);
  printf("  the last entry in doubt is entry %d of term %d\n", position % 8, position / 8);
  formerSets = (noFormerVoters -> 0 : membersOf(VICTIM));
  if
  :: usesFloor -> floorOnCut()
  :: else -> guardsOnCut()
  fi;
  keepEntries(k)
}

/* Each node reports at a moment of its own. A report that reaches the entry in doubt lowers nothing. */
#define inDoubt (usesFloor -> lowerableFloor : doubt)
#define canReport(x) (isSilent(x) && !r[x].isLost && !r[x].isRestoring && last(x) < inDoubt)

inline lowerToReports() {
  printf("%c has all reports, and needs only entry %d of term %d\n", name[VICTIM], bestReport % 8, bestReport / 8);
  doubt = min(doubt, bestReport);
  r[VICTIM].floor = (reportsLowerAny -> min(r[VICTIM].floor, bestReport) : r[VICTIM].floor);
  forgetReports()
}

/* The node b is lost. The operator gives up the entries that no remaining node has. */
#define canBeLost(x) (x != VICTIM)

inline recover() {
  printf("%c is lost for good, and the others recover\n", name[b]);
  stepDown(b);
  r[b].isLost = true;
  hasRecovered = true;
  total = 0;
  eachNode(i) {
    compare(i, committedLog);
    total = (r[i].isLost -> total : max(total, shared))
  };
  committedLog = prefix(committedLog, total);
  for (i : 1 .. 3) { committed[i] = min(committed[i], total) };
  if
  :: usesFloor -> floorOnRecovery()
  :: else -> guardsOnRecovery()
  fi
}

/* ---- The search */

/* All voters have the committed entries of term 1. The node a leads, and the node b becomes the victim. */
#define isAnyNode(x) true
#define isFirstLeader(x) (x < voters && (x == 0 || !isAdded))

inline found() {
  committedLog = (isGrown -> 5 : 1);
  for (i : 1 .. 3) { committed[i] = 1 + isGrown };
  wonTerms = 2;
  eachNode(i) {
    j = (i == b -> VICTIM : (i == VICTIM -> b : i));
    name[j] = 'A' + i;
    r[j].sets = (i < voters -> BEFORE : 0) | (mayRemove && i == voters - 1 -> 0 : AFTER) | (i == nodes - 1 -> FOUNDER : 0);
    r[j].sets = (isGrown -> r[j].sets : r[j].sets & ~FOUNDER);
    if
    :: i < voters -> r[j].log = committedLog; r[j].length = committed[1]; r[j].term = 1; r[j].hasVoted = true
    :: else
    fi;
    if
    :: i == a -> r[j].role = LEADER; r[j].commit = committed[1]
    :: else
    fi
  };
  printf("%c leads term 1, and %d voters from A on have its %d entries\n", 'A' + a, voters, committed[1])
}

/* Without the first leader knowing it, B has become the leader of term 2, and has added the last node. */
inline skipAddition() {
  printf("B leads term 2, and has added %c. All nodes but A have its 4 entries\n", 'A' + voters);
  committedLog = 1 | 2 << 2 | 2 << 4 | 2 << 6;
  committed[2] = 4;
  committed[3] = 4;
  wonTerms = 6;
  eachNode(i) {
    if
    :: name[i] != 'A' ->
      r[i].log = committedLog;
      r[i].length = 4;
      r[i].jointAt = 3;
      r[i].finalAt = 4;
      r[i].term = 2;
      r[i].hasVoted = isIn(i, BEFORE);
      r[i].role = (name[i] == 'B' -> LEADER : FOLLOWER);
      r[i].commit = (name[i] == 'B' -> 4 : 0)
    :: else
    fi
  }
}

/* States that differ only in the order of the nodes other than the victim become one state. */
inline endStep() {
  if
  :: usesFloor -> floorAfterStep()
  :: else -> guardsAfterStep()
  fi;
  a = 0;
  b = 0;
  k = 0;
  c_code {
    for (int next = 2; next < voters + mayAdd; next++) {
      for (int x = next; x > 1 && memcmp(&now.r[x - 1], &now.r[x], sizeof now.r[x]) > 0; x--) {
        struct Replica replica;
        memcpy(&replica, &now.r[x], sizeof replica);
        memcpy(&now.r[x], &now.r[x - 1], sizeof replica);
        memcpy(&now.r[x - 1], &replica, sizeof replica);
        uchar letter = name[x];
        name[x] = name[x - 1];
        name[x - 1] = letter;
      }
    }
  }
}

#define isLeader(x) (r[x].role == LEADER)

/* Unless candidates may freeze, nothing happens between the votes of an election. */
#define isFree (mayFreeze || !(isCandidate(0) || isCandidate(1) || isCandidate(2) || isCandidate(3) || isCandidate(4)))

#define isVictimVoteHeld (r[1].hasVictimVote || r[2].hasVictimVote || r[3].hasVictimVote || r[4].hasVictimVote)
#define hearsHeartbeat(x) (isReached(x) && (r[a].term > r[x].term || (x == VICTIM && isRefilling) || !isMember(x, a)))
#define canRestart (usesGuards && mayRestart && isRefilling)

active proctype group() {
  atomic {
    readOptions();
    choose(a, isFirstLeader);
    choose(b, isAnyNode);
    d_step {
      found();
      if
      :: isAdded -> skipAddition()
      :: else
      fi;
      endStep()
    }
  };
  do
  :: atomic {
      if
      :: choose(a, isCandidate);
        k = r[a].term;
        if
        :: choose(b, canVote); d_step { vote() }
        :: else
        fi
      :: isFree ->
        if
        :: !isDamaged && mayWipe && (!isFrozenFirst || isVictimVoteHeld) -> d_step { wipe(); skip }
        :: !isDamaged && mayCut && r[VICTIM].length > 0 ->
          chooseNumber(canKeep);
          if
          :: d_step { cut(true) }
          :: mayTear -> d_step { cut(false) }
          fi
        :: canRestart && !isDeposedFirst -> d_step { restartVictim() }
        :: isDamaged && mayRecover && !hasRecovered -> choose(b, canBeLost); d_step { recover(); skip }
        :: inDoubt > 0 ->
          if
          :: choose(b, canReport);
            d_step {
              printf("%c reports its log to %c\n", name[b], name[VICTIM]);
              r[b].hasReported = true;
              bestReport = max(bestReport, last(b))
            }
          :: haveAllReported && (r[VICTIM].length > 0 || bestReport > 0) -> d_step { lowerToReports() }
          :: else
          fi
        :: choose(b, isRestoringNode);
          d_step { printf("%c has read its snapshot\n", name[b]); r[b].isRestoring = false }
        :: choose(a, canStand);
          chooseNumber(isLaterTerm);
          if
          :: votersOf(a) == FOUNDER -> d_step { printf("%c is the only voter that it knows\n", name[a]); stand(); win() }
          :: choose(b, canVote); d_step { vote() }
          :: else
          fi
        :: choose(a, isLeader);
          if
          :: r[a].length < entries ->
            d_step { appendOwnEntry(); printf("%c appends entry %d of term %d\n", name[a], r[a].length, r[a].term) }
          :: canChange ->
            d_step {
              appendOwnEntry();
              r[a].jointAt = r[a].length;
              printf("%c appends the old and the new voters as entry %d of term %d\n", name[a], r[a].length, r[a].term)
            }
          :: canEndChange ->
            d_step {
              appendOwnEntry();
              r[a].finalAt = r[a].length;
              printf("%c appends the new voters alone as entry %d of term %d\n", name[a], r[a].length, r[a].term)
            }
          :: choose(b, canAppend);
            if
            :: d_step { append(); skip }
            :: chooseNumber(canEndSnapshot); d_step { install() }
            fi
          :: usesFloor && canReportAlone -> d_step { lowerToLeader() }
          :: usesFloor && (isBlank(VICTIM) || mayAdd) ->
            if
            :: choose(b, canGetFloor);
              if
              :: chooseNumber(canBeFloor); d_step { giveFloor() }
              :: else
              fi
            :: else
            fi
          :: usesGuards ->
            if
            :: choose(b, hearsHeartbeat); d_step { heartbeat() }
            :: canConfirm -> d_step { confirm() }
            :: canAskLeader -> d_step { askLeader() }
            :: canRestart && isDeposedFirst && r[a].term < r[VICTIM].term -> d_step { restartVictim(); heartbeat() }
            :: else
            fi
          :: else
          fi
        :: checksElections -> d_step { findWinner(); forbid(blocked, true, !isTrue) }
        :: else
        fi
      fi;
      d_step { endStep() }
    }
  od
}
