/*
 * The floor, as the class Floor has it. It is the higher of two entries. A leader or its snapshot has named the firm
 * one, and a cut has left the other in doubt. Both are durable, so a restart changes nothing.
 */

#define isBlank(x) (r[x].length == 0 && r[x].floor == 0 && (x != VICTIM || doubt == 0))

/* A blank replica votes only in a founding, which needs an empty majority. */
#define floorAdmits(x, candidateLast) (reachesFloor(x, candidateLast) && (!isBlank(x) || noBlank))

#define floorLetsFill(x) (!isBlank(x) || (isMember(x, a) -> noMemberFloor : noAddFloor))

/*
 * A leader that finds the replica b blank appends an entry. The model lets it take any entry k of its term that it has
 * appended since the replica became empty, which includes that one.
 */
#define canGetFloor(x) (isBlank(x) && isReached(x) && r[a].term >= r[x].term)
#define takesCommit (addTakesCommit && !isMember(b, a))
#define isNewEntry(index) (index > 1 + isGrown && (b != VICTIM || index > r[a].oldLength))
#define canBeFloor(index) \
  (takesCommit -> index == r[a].commit \
    : termAt(a, index) == r[a].term && (noNewEntry -> index == r[a].length : isNewEntry(index)))
#define isHolder(x) (x != b && (x == a || ackOf(x, a) >= k))

/* A leader can append the new voters alone while the old voters can still elect another leader. */
#define hasCommittedChange (r[a].finalAt > 0 && (r[a].commit >= r[a].jointAt || forgetsOldVoters))

inline giveFloor() {
  checkMajorities(isHolder, hasCommittedChange);
  if
  :: isTrue || k <= r[a].commit || noHolders ->
    printf("%c finds %c blank, and gives it entry %d of term %d as its floor\n", name[a], name[b], k, r[a].term);
    r[b].floor = at(r[a].term, k);
    if
    :: !noFloorTerm -> takeTerm(b, r[a].term)
    :: else
    fi
  :: else
  fi
}

/* The position is the last entry in doubt. */
inline floorOnCut() {
  doubt = (noCutFloor -> 0 : position);
  r[VICTIM].floor = (cutReplaces && doubt > r[VICTIM].floor -> 0 : r[VICTIM].floor)
}

inline floorOnSnapshot() {
  r[b].floor = (noSnapshotFloor -> r[b].floor : max(r[b].floor, last(b)))
}

/* The reports of the other members can lower this entry. */
#define lowerableFloor (noReports -> 0 : (reportsLowerAny -> max(doubt, r[VICTIM].floor) : doubt))

/* The leader a has all that was committed up to its term, and the victim has acknowledged nothing in a later one. */
#define canReportAlone \
  (!noReports && a != VICTIM && doubt > last(a) && (r[a].term == r[VICTIM].term || anyLeaderReports))

inline lowerToLeader() {
  printf("%c learns where the log of the leader %c ends\n", name[VICTIM], name[a]);
  doubt = last(a)
}

/* All remaining nodes have stopped their groups and reported their logs before the plan exists. */
inline floorOnRecovery() {
  position = 0;
  eachNode(i) {
    stepDown(i);
    r[i].isRestoring = false;
    position = (r[i].isLost -> position : max(position, last(i)))
  };
  forgetReports();
  position = (noRecoveryFloor -> UNKNOWN : (recoveryDeletes -> at(1, 1) : position));
  eachNode(i) { r[i].floor = min(r[i].floor, position) };
  doubt = min(doubt, position)
}

/* A floor ends when Ratis itself compares candidates with an entry that reaches it. */
#define hasReached(x, entry) (last(x) >= entry && (!r[x].isRestoring || endsWhenForced))

inline floorAfterStep() {
  eachNode(i) { r[i].floor = (hasReached(i, r[i].floor) -> 0 : r[i].floor) };
  if
  :: doubt + formerSets > 0 && hasReached(VICTIM, doubt) -> endDoubt()
  :: else
  fi;
  if
  :: !isBlank(VICTIM) -> eachNode(i) { r[i].oldLength = 0 }
  :: else
  fi
}

/*
 * Sets "isTrue" to whether some node can win a further term, once all leaders have stopped, all snapshots are read, and
 * the victim has the reports of all nodes that are not lost.
 */
#define settledFloor(x) (x == VICTIM -> max(position, r[x].floor) : r[x].floor)
#define wouldVote(x, candidate) \
  (!r[x].isLost && !isBlank(x) && last(candidate) >= max(last(x), settledFloor(x)))

inline findWinner() {
  position = 0;
  isTrue = !noReports;
  eachNode(i) {
    isTrue = isTrue && !(isAsked(i) && r[i].isLost);
    position = (isAsked(i) -> max(position, last(i)) : position)
  };
  position = (isTrue -> min(position, doubt) : doubt);
  isTrue = false;
  eachNode(i) {
    if
    :: !isTrue && r[i].length > 0 && mayStand(i) && wouldVote(i, i) ->
      count = 0;
      eachNode(j) { count = count + (isVoter(j, i) && wouldVote(j, i)) };
      isTrue = 2 * count > sizeOf(votersOf(i))
    :: else
    fi
  }
}
