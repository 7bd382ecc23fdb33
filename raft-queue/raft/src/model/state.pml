/* The state of one Raft group, and the expressions that read it. */

#define MAX_NODES 5
#define nodes (voters + mayAdd)

/* The disk of this node is the one that can be damaged. The start gives this place to each node in turn. */
#define VICTIM 0

#define FOLLOWER 0
#define CANDIDATE 1
#define LEADER 2

/* These are the sets of voters. Only a group that has grown has a first entry that names one founder alone. */
#define FOUNDER 1
#define BEFORE 2
#define AFTER 4

/* No field holds the number of a node, so the replicas can be sorted. */
typedef Replica {
  unsigned log : 10;          /* Each entry is its term, in two bits. The first entry has the index 1. */
  unsigned length : 3;
  unsigned jointAt : 3;       /* This is the index of the entry that names the old and the new voters, or 0. */
  unsigned finalAt : 3;       /* This is the index of the entry that names the new voters alone, or 0. */
  unsigned term : 2;
  unsigned hasVoted : 1;
  unsigned role : 2;
  unsigned sets : 3;          /* These sets of voters have the node. */
  unsigned isRestoring : 1;   /* A snapshot is installed, and Ratis does not know its last entry yet. */
  unsigned isLost : 1;
  unsigned hasReported : 1;   /* The node has told the victim where its log ends. */
  unsigned floor : 5;         /* A leader has named this entry: the firm floor, or what NewReplicaGuard needs. */

  unsigned acks : 9;          /* The leader of each term believes that the node has this index. No damage changes that. */
  unsigned votes : 2;         /* A candidate has so many votes. */
  unsigned hasVictimVote : 1;
  unsigned commit : 3;        /* Only a leader has a commit index. */
  unsigned oldLength : 3;     /* A leader had so many entries when the victim was emptied. */
  unsigned stream : 2         /* See guards.pml. */
}

Replica r[MAX_NODES];

bool isDamaged, hasInstalled, hasRecovered;
byte closedTerm;  /* With the option votes-once, the emptied victim votes in no term up to this one. */
byte doubt;       /* A cut has named this entry: the floor in doubt, or what CutLogGuard needs. */
byte formerSets;  /* The victim's log named these voters before it was cut. */
byte bestReport;  /* This is the latest entry that the other nodes have reported to the victim. */

/* Only the invariants read this history. */
byte wonTerms;
short committedLog;
byte committed[4];  /* The leaders up to each term have committed so many entries. */

/* A step chooses an actor a, another node b and a number k. They are 0 between the steps. */
byte a, b, k;

/* These variables live within one deterministic step. */
hidden byte i, j, shared, count, total, position, isTrue;

/* A node keeps its name when the replicas are sorted. Only the replay of a counterexample reads the names. */
hidden byte name[MAX_NODES];

#define min(x, y) ((x) < (y) -> (x) : (y))
#define max(x, y) ((x) > (y) -> (x) : (y))

#define prefix(entryTerms, n) ((entryTerms) & ((1 << 2 * (n)) - 1))
#define termAt(x, index) (((r[x].log << 2) >> 2 * (index)) & 3)

/* A position is a term and an index in one number, so that positions compare as Raft compares last entries. */
#define at(entryTerm, index) (8 * (entryTerm) + (index))
#define UNKNOWN at(3, 7)
#define last(x) at(termAt(x, r[x].length), r[x].length)

#define reachesFloor(x, entry) (entry >= r[x].floor && (x != VICTIM || entry >= doubt))

#define membersOf(x) \
  (r[x].finalAt > 0 -> AFTER : (r[x].jointAt > 0 -> BEFORE | AFTER : (isGrown && r[x].length == 1 -> FOUNDER : BEFORE)))
#define isJoint(x) (r[x].jointAt > 0 && r[x].finalAt == 0)

/* The old and the new voters differ by one node. So a majority of the set with the even size is a majority of both. */
#define votersOf(x) (isJoint(x) -> (voters % 2 == 0 -> BEFORE : AFTER) : membersOf(x))

#define isIn(x, set) ((r[x].sets & (set)) != 0)
#define isMember(x, of) isIn(x, membersOf(of))
#define isVoter(x, of) isIn(x, votersOf(of))
#define sizeOf(set) (set == FOUNDER -> 1 : (set == BEFORE -> voters : voters + mayAdd - mayRemove))
#define ackOf(x, leader) ((r[x].acks >> 3 * (r[leader].term - 1)) & 7)
#define mayStand(x) isIn(x, (r[x].jointAt > 0 -> AFTER : membersOf(x)))
#define hasOwnCommit(x) (r[x].commit > 0 && termAt(x, r[x].commit) == r[x].term)

/* Chooses any node that meets a condition. The choice is executable only if there is such a node. */
#define choose(x, condition) \
  if \
  :: condition(0) -> x = 0 \
  :: condition(1) -> x = 1 \
  :: nodes > 2 && condition(2) -> x = 2 \
  :: nodes > 3 && condition(3) -> x = 3 \
  :: nodes > 4 && condition(4) -> x = 4 \
  fi

/* Chooses any number up to 5 that meets a condition. */
#define chooseNumber(condition) \
  if \
  :: condition(0) -> k = 0 \
  :: condition(1) -> k = 1 \
  :: condition(2) -> k = 2 \
  :: condition(3) -> k = 3 \
  :: condition(4) -> k = 4 \
  :: condition(5) -> k = 5 \
  fi

#define eachNode(x) for (x : 0 .. nodes - 1)

/* Sets "shared" to the number of entries with which a replica's log and another log both begin. */
inline compare(x, otherLog) {
  shared = 0;
  do
  :: shared < r[x].length && prefix(r[x].log ^ otherLog, shared + 1) == 0 -> shared++
  :: else -> break
  od
}

/* Ends a candidacy or a leadership, and forgets what only that role needs. */
inline stepDown(x) {
  if
  :: r[x].role == LEADER -> eachNode(j) { r[j].acks = r[j].acks & ~(7 << 3 * (r[x].term - 1)) }
  :: else
  fi;
  r[x].role = FOLLOWER;
  r[x].votes = 0;
  r[x].hasVictimVote = false;
  r[x].commit = 0;
  r[x].oldLength = 0;
  r[x].stream = 0
}

/* The node x keeps the first n entries of the node "from". */
inline takeLog(x, from, n) {
  r[x].log = prefix(r[from].log, n);
  r[x].length = n;
  r[x].jointAt = (r[from].jointAt <= n -> r[from].jointAt : 0);
  r[x].finalAt = (r[from].finalAt <= n -> r[from].finalAt : 0)
}

inline takeTerm(x, newTerm) {
  if
  :: newTerm > r[x].term -> stepDown(x); r[x].term = newTerm; r[x].hasVoted = false
  :: else
  fi
}

inline forgetReports() {
  eachNode(j) { r[j].hasReported = false };
  bestReport = 0
}

inline endDoubt() {
  doubt = 0;
  formerSets = 0;
  forgetReports()
}

/* The victim asks the voters that its log names, and those that it named before a cut. */
#define isAsked(x) (x != VICTIM && isIn(x, membersOf(VICTIM) | formerSets))
#define isSilent(x) (x < nodes && isAsked(x) && !r[x].hasReported)
#define haveAllReported (!isSilent(1) && !isSilent(2) && !isSilent(3) && !isSilent(4))

/*
 * Sets "isTrue" to whether each majority of the voters of the leader a has a node that meets a condition. The new voters
 * count as soon as its log names them, and the old voters until "hasChanged" holds.
 */
#define checkMajorities(condition, hasChanged) \
  count = 0; \
  total = 0; \
  eachNode(i) { \
    count = count + (isIn(i, BEFORE) && !(condition(i))); \
    total = total + (isIn(i, AFTER) && !(condition(i))) \
  }; \
  isTrue = ((hasChanged) || 2 * count <= sizeOf(BEFORE)) && (r[a].jointAt == 0 || 2 * total <= sizeOf(AFTER))
