/*
 * The options of one search. They are the words of the environment variable MODEL, so one compiled verifier serves all
 * searches. No option changes during a search, so they are not a part of the state.
 */

hidden byte voters, terms, entries;  /* These are the bounds, as in "voters=3". */
hidden byte usesFloor, usesGuards;   /* These are the two sets of rules. */

/* These options say what can happen. */
hidden byte mayWipe, mayCut, mayTear, mayRestart, mayFreeze, mayInstall, mayRecover, mayAdd, mayRemove;

/* These options choose another start. */
hidden byte isGrown, isAdded;

/* These options direct a search to one schedule, by leaving out others. */
hidden byte isDeposedFirst, isFrozenFirst, votesOnce;

/* Each of these options takes out a guard. */
hidden byte noLostLog, noNewReplica, noCutLog, noEmptyFollower, noSnapshotCheck;

/* Each of these options takes out or weakens a rule of the floor. */
hidden byte noCutFloor, noMemberFloor, noAddFloor, noSnapshotFloor, noBlank, noNewEntry, noHolders, noFloorTerm;
hidden byte noReports, noFormerVoters, noRecoveryFloor, addTakesCommit, reportsLowerAny, recoveryDeletes, cutReplaces;
hidden byte endsWhenForced, forgetsOldVoters, anyLeaderReports;

/* These options say what the search looks for. */
hidden byte checksLeaders, checksEntries, checksElections, checksReturn;

c_decl {
  static char words[1000];

  /* Removes a word from the options. Returns the digit after "=" if the word has one, else 1; 0 if the word is absent. */
  static int take(const char *name) {
    size_t length = strlen(name);
    for (char *at = strstr(words, name); at != NULL; at = strstr(at + 1, name)) {
      int hasValue = at[length] == '=' && at[length + 1] >= '1' && at[length + 1] <= '9';
      size_t end = length + (hasValue ? 2 : 0);
      if (at[-1] == ' ' && at[end] == ' ') {
        int value = hasValue ? at[length + 1] - '0' : 1;
        memset(at, ' ', end);
        return value;
      }
    }
    return 0;
  }
}

inline readOptions() {
  c_code {
    snprintf(words, sizeof words, " %s ", getenv("MODEL") == NULL ? "" : getenv("MODEL"));
    voters = take("voters");
    terms = take("terms");
    entries = take("entries");
    usesFloor = take("floor");
    usesGuards = take("guards");

    mayWipe = take("wipe");
    mayCut = take("cut");
    mayTear = take("tear");
    mayRestart = take("restart");
    mayFreeze = take("freeze");
    mayInstall = take("snapshot");
    mayRecover = take("recover");
    mayAdd = take("add");
    mayRemove = take("remove");
    isGrown = take("grown");
    isAdded = take("added");
    isDeposedFirst = take("deposed-first");
    isFrozenFirst = take("frozen-first");
    votesOnce = take("votes-once");

    noLostLog = take("no-lost-log");
    noNewReplica = take("no-new-replica");
    noCutLog = take("no-cut-log");
    noEmptyFollower = take("no-empty-follower");
    noSnapshotCheck = take("no-snapshot-check");

    noCutFloor = take("no-cut-floor");
    noMemberFloor = take("no-member-floor");
    noAddFloor = take("no-add-floor");
    noSnapshotFloor = take("no-snapshot-floor");
    noBlank = take("no-blank");
    noNewEntry = take("no-new-entry");
    noHolders = take("no-holders");
    noFloorTerm = take("no-floor-term");
    noReports = take("no-reports");
    noFormerVoters = take("no-former-voters");
    noRecoveryFloor = take("no-recovery-floor");
    addTakesCommit = take("add-takes-commit");
    reportsLowerAny = take("reports-lower-any");
    recoveryDeletes = take("recovery-deletes");
    cutReplaces = take("cut-replaces");
    endsWhenForced = take("ends-when-forced");
    forgetsOldVoters = take("forgets-old-voters");
    anyLeaderReports = take("any-leader-reports");

    checksLeaders = take("two-leaders");
    checksEntries = take("lost-entry");
    checksElections = take("blocked");
    checksReturn = take("returned");
  };
  c_code {
    if (words[strspn(words, " ")] != 0) {
      printf("invalid options: expected those of options.pml, got %s\n", words + strspn(words, " "));
      exit(2);
    }
    if (usesFloor + usesGuards != 1) {
      printf("invalid rules: expected either floor or guards, got %s\n", getenv("MODEL"));
      exit(2);
    }
    if (voters < 2 || voters + mayAdd > 5 || terms < 1 || terms > 3 || entries < 2 || entries > 5 || (mayAdd && mayRemove)) {
      printf("invalid bounds: expected 2 to 5 nodes, up to 3 terms, 2 to 5 entries and one change, got %s\n", getenv("MODEL"));
      exit(2);
    }
    if (isAdded && (!mayAdd || isGrown || voters < 3 || terms < 2 || entries < 4)) {
      printf("invalid start: expected add, 3 voters, 2 terms and 4 entries or more beside added, got %s\n", getenv("MODEL"));
      exit(2);
    }
  }
}
