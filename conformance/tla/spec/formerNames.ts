// The operators of the shipped specs that were released under another name, as `Former:Current`.

const pairsByModule: Readonly<Record<string, string>> = {
  'admission/GlobalAdmission': `Held:OutstandingTokens`,
  'admission/GlobalAdmissionProof': `Restocked:RestartTokens RestockedInv:RestartTokensInv
    NoNewerInv:MessageAgeInv Outstanding:OutstandingFor AgeInv:TokenAgeInv`,
  'admission/PartitionAdmission': `Reached:LoadedFollowers Fresh:IsRefilled
    CoveredByShare:CoveredByAllocation Account:RecordAdmission`,
  'admission/PartitionAdmissionProof': `Conserved:BucketBound`,
  'backup/PointInTime': `Latest:LatestTime Slots:SlotsOfKind Item:ItemAt Cuts:SplitPoints
    Until:RangeEnd Table:CurrentTable Writes:WriteCount SlotOf:RestoreSlot Chain:GroupsToRead
    ItemGiven:RestoredItem Has:OwnsAtRestore Reaches:ArchiveCaughtUp IsBorn:HasArchive
    Tells:CoversTime`,
  'backup/RegionRestore': `Script:StepPhases In:InCut Zero:EmptyCut Bounded:Clamped Closed:Closure
    IsSettled:IsQuiescent IsProved:IsKnownConsistent Restored:RestoreResult`,
  'deployment/Deployment': `Unheard:NoReports`,
  'detection/FailureDetector': `Sent:OnWorkingLinks`,
  'detection/MCFailureDetector': `ToB:LeaderToB ToBoth:LeaderToBoth FromBToC:BToC
    OneAsks:OnlyBAsks`,
  'global/GlobalTable': `IsAtRest:IsQuiescent`,
  'global/StrongTable': `IsAbove:IsNewer Latest:HighestVote`,
  'indexes/IndexBackfill': `Found:ScanMark Fills:IsScanning IsTaken:AcceptsEntries`,
  'indexes/IndexFeed': `Entry:NewEntry Touched:AffectedKeys Waits:IsAwaited Tell:ReplyTo
    Right:ExpectedIndex`,
  'indexes/IndexSplit': `Mine:OwnMarks`,
  'membership/MCMembership': `Original:InitialMembers Leaders:StorageABE OwnZones:ZonePerReplica
    TwoThenOne:Ballots_11_12_21 OnlyOne:Ballots_11 OneEach:Ballots_11_21 TwoInOne:Ballots_11_12
    TwoEach:Ballots_11_12_21_22 OneThenTwo:Ballots_11_21_22 Chain:Ballots_11_21_24_31
    OwnersInTurn:OwnerByRound OwnersAfter:OwnersAThenB Nobody:NoReplicas OnlyFirst:OnlyA
    OnlySecond:OnlyB FirstTwo:AAndB Whole:AnnounceWholeLog NoCopy:NoAnnouncements
    WholeOrTail:AnnounceWholeOrSuffix Apart:CutBetween FirstTwoApart:CutAB SecondUnheard:CutBToA
    OuterApart:CutAC ThirdCut:IsolateC SwapThird:ReplaceCWithD DropFirst:RemoveA
    EitherZone:ReplaceCWithDOrE Healing:CompetingRepairs`,
  'membership/Membership': `Stopped:EndsWithStopSign Open:EpochOpen Settled:IsEstablishedLeader
    Takes:ParticipatesIn End:ReportedLength Reach:Receivers Reaches:CanReachOwner
    Takers:Participants Lead:ResetRole Older:AgeGrants Sooner:CountDown Better:MoreUpToDate`,
  'placement/ChildPlacement': `asking:requestVars ParentEnded:ParentLostQuorum`,
  'placement/Placement': `Standing:ReplicaDisks Without:GoneMembers Electing:ElectableMemberships
    Lacking:DisksWithoutWrite`,
  'repair/Doubt': `own:memberVars ballots:ballotVars Left:Remaining IsNew:IsNewBallot Vow:Promise
    Best:ValueToPropose`,
  'repair/LogRepair': `Written:OriginalValue Nothing:EmptyLog Progress:RepairStep`,
  'repair/Repair': `Whole:Healthy`,
  'replication/KeyValueStore': `Answered:AfterReturn`,
  'replication/LeaseCore': `Expired:ZeroTimers Become:ResetRole KeepPromises:RetainPromises
    Outlasts:OutlastsGrant`,
  'replication/LeaseRefinement': `Longest:MaxTimeLeft`,
  'replication/MCLeaseCore': `OwnersInTurn:OwnersR1R2`,
  'replication/MCPaxosCore': `OwnersInTurn:OwnersS2ThenS1`,
  'replication/MCReplication': `OuterReplicas:R1AndR3 OwnersInTurn:OwnersR1R2R3
    OwnersInTwo:OwnersR1R2R1 OwnersAgain:OwnersR1R2R1R3 Nobody:NoReplicas Bridge:CutR1R2
    Behind:CutR2ToR1 FiveCut:CutThreeLinks First:OnlyR1 Third:OnlyR3 PutAndCas:PutAndCasIfAbsent
    PutAndCasOnIt:PutAndDependentCas OneCas:OneDependentCas NobodySlow:NoSlowClock
    NoTime:TimeStopped FirstSlow:R1MayBeSlow PutsAndReads:OpByCallName`,
  'replication/PaxosCore': `Joined:ValidLogLength Better:MoreUpToDate Store:StoreLog`,
  'replication/PaxosProof': `Leaders:LeaderLogLengthInv Owners:OwnerPromisedInv
    OneElection:ElectedOnceInv Latest:AcksMatchLog Logs:ReplicaAcksInv Promises:PromiseAcksInv
    JoinedLogs:ReplicaLogLengthInv JoinedPromises:PromiseLogLengthInv LogMatching:LogMatchingInv
    Refuses:WillNeverAck Inheritance:InheritanceInv Commits:CommitQuorumInv
    ChosenLog:ChosenCoversCommitsInv ChosenQuorum:ChosenQuorumInv`,
  'replication/PaxosRefinement': `Disk:CoreDisk Intermediate:IntermediateDisks`,
  'replication/Replication': `Keepable:PersistableCommit Forgotten:LastSlotBeforeWindow
    End:ReportedLength Reach:Receivers Reaches:CanReachOwner Lead:ResetRole Older:AgeGrants
    Sooner:CountDown Answered:AfterReturn Taken:AfterReceive Told:StatusAfterReply
    Seen:CommittedWrites SeenSince:WritesBeforeCall Better:MoreUpToDate Asked:WriteArrives`,
  'routing/Routing': `End:PlacesEnd Owner:GroupRange First:InitialRange IsThere:GroupExists
    Has:InRange Learn:MergeRange LearnTold:MergeRedirect Around:SameRouteSpan LearnRoute:MergeRoute
    PageOf:ScanTarget`,
  'scrub/Scrub': `NoMark:NoMarker Copy:Checksums Buggy:HasAppliedBug CopyOf:ChecksumOf
    Waits:IsPaused Wrong:IsCorrupt`,
  'split/MCSplit': `Upper:AllToHashTwo Apart:SplitPoints InTurn:SplitGenerations Nobody:NoDisks
    OuterDisks:AllButFirstLeader`,
  'split/Split': `Whole:InitialRange Halves:SplitRanges Born:ChildRange Item:WritesTo
    Tokens:TokensUpTo Nothing:NoItems Unborn:NotStarted KnownTo:CommitKnownTo`,
  'streams/Streams': `Nearest:HighestGroup Cuts:SplitSlots Ends:LaterSplitSlots IsDue:IsReadable
    Written:WriteCount Advanced:WithNextSlot`,
  'transaction/MCTransaction': `Crossed:InsertPutAndCheckDelete`,
  'transaction/SerialStore': `Single:PlainValue`,
  'transaction/Transaction': `Single:PlainValue IsListed:IsInLedger Keep:StoreItem
    NoteMoment:RecordStoreState`,
  'wal/Wal': `Flag:Integrity disk:diskVars stored:backupVars Last:LastPosition At:RecordAt
    Stored:FilePositions From:SegmentStart To:SegmentEnd Bad:InvalidPositions
    Certified:IsProvenDurable FirstBad:FirstInvalid CutShort:EndsMidRecord Before:FileBefore
    Healed:IsUp`,
};

/** A key is the path of a module in `specs`, without its extension. */
export const formerNames: ReadonlyMap<string, readonly [former: string, current: string][]> =
  new Map(
    Object.entries(pairsByModule).map(([path, pairs]) => [
      path,
      pairs.split(/\s+/).map((pair) => pair.split(':') as [string, string]),
    ]),
  );
