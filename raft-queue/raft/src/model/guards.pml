/* The four guards of release 0.3.0, under the names of its classes. Only the victim ever needs LostLogGuard and CutLogGuard. */

byte target, storedTarget, guardTerm;  /* These are the fields and the file of LostLogGuard. */

/* A leader's stream to the damaged victim is in one of these states. */
#define UNUSED 0
#define PROBED 1    /* The victim has said where its log ends, so the appends name that index. */
#define ADMITTED 2  /* EmptyFollowerGuard lets the leader fill the victim. */

#define lacksLog(x) (!noLostLog && (r[x].length == 0 || (x == VICTIM && r[x].length < target)))

/* This is GroupStateMachine.admitElection. */
#define guardsAdmit(x, candidateLast) \
  (!lacksLog(x) && reachesFloor(x, candidateLast) && (!r[x].isRestoring || noSnapshotCheck || candidateLast >= last(x)))

#define isRefilling (isDamaged && (r[VICTIM].length == 0 || target > 0))

#define guardsLetFill(x) \
  (x != VICTIM || !isRefilling || !isMember(x, a) || r[a].stream >= (r[x].length > 0 || noEmptyFollower -> PROBED : ADMITTED))

/* This is GroupStateMachine.onAppend at the node b. It runs before Ratis looks at the term of the leader a. */
inline guardsOnAppend() {
  if
  :: !isMember(b, a) && isIn(b, AFTER) ->
    if
    :: !noNewReplica && r[a].term > r[b].floor / 8 -> r[b].floor = at(r[a].term, r[a].commit)
    :: else
    fi
  :: isMember(b, a) && b == VICTIM && isRefilling ->
    /* The append names the commit index, and the entry before those that it would carry. */
    position = r[b].length;
    if
    :: r[a].stream == UNUSED ->
      position = ackOf(b, a);
      for (i : 1 .. r[a].length) { position = (termAt(a, i) < r[a].term -> max(position, i) : position) }
    :: else
    fi;
    position = max(position, r[a].commit);
    if
    :: r[a].term > guardTerm ->
      if
      :: position > max(1, target) -> target = position; storedTarget = position
      :: else -> target = (position > 0 -> min(target, position) : target)
      fi;
      guardTerm = r[a].term
    :: else
    fi;
    if
    :: target > 0 && r[b].length >= target -> target = 0; storedTarget = 0
    :: else
    fi;
    printf("  the append names index %d, and the target of LostLogGuard is %d\n", position, target);
    r[a].stream = (r[a].term >= r[b].term -> max(r[a].stream, PROBED) : r[a].stream)
  :: else
  fi
}

inline heartbeat() {
  printf("%c sends a heartbeat of term %d to %c\n", name[a], r[a].term, name[b]);
  guardsOnAppend();
  takeTerm(b, r[a].term)
}

/* This is Followers.confirmWithout. A follower in the leader's term accepts a heartbeat. */
#define isWitness(x) (x != VICTIM && !r[x].isLost && r[x].term == r[a].term)
#define canConfirm (r[a].stream == PROBED && r[VICTIM].length == 0)

inline confirm() {
  checkMajorities(isWitness, r[a].finalAt > 0);
  if
  :: isTrue ->
    printf("%c is confirmed by the other members, and may fill %c\n", name[a], name[VICTIM]);
    r[a].stream = ADMITTED
  :: else
  fi
}

inline restartVictim() {
  printf("%c restarts\n", name[VICTIM]);
  stepDown(VICTIM);
  r[VICTIM].isRestoring = false;
  target = storedTarget;
  guardTerm = 0;
  eachNode(i) { r[i].stream = min(r[i].stream, PROBED) };
  forgetReports()
}

/* The position is the last entry in doubt. The log is not cut yet. */
inline guardsOnCut() {
  r[VICTIM].floor = (last(VICTIM) >= r[VICTIM].floor -> 0 : r[VICTIM].floor);
  doubt = (noCutLog -> 0 : position)
}

#define canAskLeader (doubt > last(a) && r[VICTIM].term == r[a].term)

inline askLeader() {
  printf("%c learns where the log of its leader %c ends\n", name[VICTIM], name[a]);
  doubt = last(a)
}

/* This is LostNodes.recover in a group that keeps its majority. It waits for no other node. */
inline guardsOnRecovery() {
  restartVictim();
  if
  :: r[VICTIM].length >= target && last(VICTIM) >= r[VICTIM].floor ->
    printf("  %c deletes the files of its guards\n", name[VICTIM]);
    r[VICTIM].floor = 0;
    target = 0;
    storedTarget = 0;
    endDoubt()
  :: else
  fi
}

inline guardsAfterStep() {
  if
  :: doubt > 0 && last(VICTIM) >= doubt && !r[VICTIM].isRestoring -> endDoubt()
  :: else
  fi;
  if
  :: !isRefilling -> guardTerm = 0; eachNode(i) { r[i].stream = UNUSED }
  :: else
  fi
}
