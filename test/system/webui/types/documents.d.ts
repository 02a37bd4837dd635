// Made by go test ./internal/operate/dashboard -run Documents -update.
declare namespace Doc {
interface Loss { nodes: string[]; text: string; safe: boolean; }
interface DisabledProgram { name: string; target: string; node: string; }
interface Cluster { name: string; icon: string; version: string; clustered: boolean; self: string; state: string; master: string; term: number; effective_state: string; no_majority: string; starting_strategy: string; conciliation_strategy: string; supvisors_failure_strategy: string; has_rules: boolean; awaited: string[]; loss: Loss; disabled: DisabledProgram[]; }
interface Node { id: string; nick: string; host: string; port: number; state: string; standing: string; since: number; tick: number; load: number; starting: boolean; stopping: boolean; failure: boolean; locks: string[]; core: boolean; stereotypes: string[]; held: string[]; lost: boolean; missed: string; drained: boolean; draining: string[]; planned: string; machine: string; version: string; commit: string; }
interface Copy { node: string; state: string; pid: number; started: number; stopped: number; expected: boolean; error: string; how: string; disabled: boolean; unhealthy: string; restarts: number; flapping_until: number; next_run: number; job: boolean; paused: boolean; stdout: boolean; stderr: boolean; }
interface Process { name: string; process: string; program: string; state: string; real: string; why: string; where: string; on: string[]; conflict: boolean; replica: boolean; crashed: boolean; starts: number; extra_args: string; load: number; start: number; stop: number; required: boolean; wait_exit: boolean; allowed: string[]; starting_failure_strategy: string; running_failure_strategy: string; at: Copy[]; awaited: boolean; pending: boolean; exclusive: boolean; target: string; scheduled: boolean; paused: boolean; }
interface Application { name: string; managed: boolean; state: string; since: number; major: boolean; minor: boolean; formula: string; verdict: string; strategy: string; spread: string; start: number; stop: number; starting_failure_strategy: string; running_failure_strategy: string; processes: Process[]; partial: boolean; can_start: boolean; }
interface Job { id: number; action: string; target: string; node: string; strategy: string; args: string; signal: string; user: string; began: number; ended: number; state: string; text: string; tail: string; cancel: string; }
interface Moment { id: number; time: number; kind: string; level: string; text: string; node: string; app: string; process: string; user: string; asked: string; }
interface LastChange { kind: string; time: number; summary: string; }
interface ProblemRow { key: string; check: string; failure: boolean; name: string; app: string; processes: string[]; node: string; at: string; text: string; hint: string; since: number; impact: string; evidence: string[]; quoted: number; change: LastChange; command: string; behind_step: boolean; impact_is_count: boolean; origin: string; requires_login: boolean; consequences: ProblemRow[]; }
interface ProblemList { items: ProblemRow[]; unknown: string[]; known: boolean; }
interface ProgramCount { serving: number; desired: number; running: number; stopped: number; }
interface Snapshot { now: number; cluster: Cluster; nodes: Node[]; applications: Application[]; jobs: Job[]; moments: Moment[]; problems: ProblemList; health: Record<string, string>; counts: Record<string, ProgramCount>; }
interface Change { now: number; cluster: Cluster; nodes: Node[]; applications: Application[]; gone: string[]; problems: ProblemList; health: Record<string, string>; counts: Record<string, ProgramCount>; }
interface Step { process: string; number: number; node: string; began: number; ended: number; state: string; text: string; retries: number; }
interface Sequence { app: string; kind: string; began: number; ended: number; steps: Step[]; }
interface Stats { node: string; time: number; cpu: number[]; memory: number; processes: Record<string, number[]>; network: Record<string, number[]>; disk: Record<string, number[]>; usage: Record<string, number>; }
interface LogChunk { node: string; process: string; channel: string; file: string; from: number; to: number; text: string; lines: number[]; older: boolean; newer: boolean; rotated: boolean; time: number; shared: boolean; error: string; }
interface FoundLine { file: string; offset: number; time: number; text: string; }
interface Found { lines: FoundLine[]; file: string; offset: number; time: number; end: boolean; by_files: boolean; error: string; }
interface Series { cpu: number[]; memory: number[]; peak_cpu: number[]; peak_memory: number[]; up: number[]; missed: number[]; }
interface HostSeries { cpu: number[]; memory: number[]; peak_cpu: number[]; peak_memory: number[]; disks: Record<string, number[]>; peak_disks: Record<string, number[]>; }
interface Usage { step: number; from: number; known: number[]; programs: Record<string, Series>; host: HostSeries; cores: number; }
interface LogWatch { node: string; process: string; channel: string; offset: number; file: string; time: number; }
interface Watching { stats: string[]; logs: LogWatch[]; }
interface PlanNode { node: string; load: number; reason: string; }
interface PlanStep { process: string; number: number; state: string; node: string; reason: string; scores: PlanNode[]; }
interface Plan { steps: PlanStep[]; }
interface Preview { process: string; strategy: string; stops: string[]; keeps: string[]; then: string; }
interface Place { process: string; node: string; why: string; }
interface Forecast { stops: Place[]; starts: Place[]; leaves: Place[]; stays: Place[]; jobs: Place[]; notes: string[]; }
interface RolloutSpan { id: string; app: string; began: string; versions: string[]; failed: boolean; rollback: boolean; }
interface NodeLoss { processes: string[]; }
interface Entry { id: number; time: number; kind: string; level: string; text: string; node: string; app: string; process: string; user: string; asked: string; key: string; state: string; login: string; rollout: string; span: RolloutSpan; outcome: string; subject: string; event: string; loss: NodeLoss; }
interface Run { node: string; began: number; ended: number; result: string; how: string; by: string; line: string; }
interface Check { time: number; failure: string; }
interface Samples { period: number; mb: number; cores: number; samples: Stats[]; }
interface ActivityEvent { id: number; time: number; kind: string; level: string; text: string; node: string; app: string; process: string; user: string; asked: string; key: string; state: string; login: string; rollout: string; span: RolloutSpan; outcome: string; subject: string; event: string; loss: NodeLoss; class: string; }
interface Activity { events: ActivityEvent[]; truncated: boolean; utc_offset: number; missing: string[]; }
interface User { name: string; role: string; programs: string[]; nodes: string[]; }
interface Limit { option: string; value: number; }
interface ReleaseSection { name: string; processes: string[]; needs_admin: boolean; }
interface FileLine { text: string; id: number; }
interface Commit { hash: string; subject: string; dirty: boolean; }
interface FailedVersion { number: number; file: string; sum: string; since: number; user: string; cause: string; cancelled: boolean; commit: Commit; }
interface NodeSet { node: string; name: string; set: number; sum: string; since: number; user: string; differs: string; }
interface NodeProgress { node: string; state: string; }
interface Action { verb: string; names: string[]; omitted: number; }
interface Note { node: string; text: string; kind: string; process: string; actions: Action[]; display: string; }
interface Failure { cause: string; output: string[]; advice: string[]; unknown_dependency: boolean; }
interface Rollout { name: string; number: number; commit: Commit; set: number; migrator: string; serial: number; user: string; node: string; text: string; state: string; withdrawn: boolean; lines: string[]; failing: string[]; cause: string; progress: NodeProgress[]; rollback_to: number; phase: string; notes: Note[]; failure: Failure; summary: string; }
interface FleetStatus { nodes: NodeSet[]; rollout: Rollout; }
interface AppReplica { name: string; node: string; state: string; pid: number; port: number; version: number; reason: string; spare: boolean; }
interface Domain { url: string; expires: number; problem: string; port: number; }
interface FailingPath { method: string; path: string; status: number; count: number; summary: string; }
interface TrafficMinute { requests: number; failed: number; median: number; p95: number; }
interface TrafficHistory { minutes: TrafficMinute[]; unknown: string[]; }
interface Traffic { seconds: number; requests: number; failed: number; abandoned: number; median: number; p95: number; unknown: string[]; summary: string; failing_paths: FailingPath[]; history: TrafficHistory; }
interface AppProgram { name: string; desired: number; running: number; replicas: AppReplica[]; managed: boolean; unhealthy: number; health: string; problem: string; next_run: number; domains: Domain[]; traffic: Traffic; }
interface Suspect { kind: string; time: number; summary: string; }
interface Problem { severity: string; node: string; name: string; check: string; problem: string; cure: string; app: string; processes: string[]; impact: string; evidence: string[]; cause: string; failures: number; command: string; key: string; since: number; change: Suspect; cluster_wide: boolean; }
interface App { name: string; version: number; commit: Commit; deployed: number; health: string; state: string; programs: AppProgram[]; data: string; data_with_absence: string; spread_note: string; sticky_note: string; problems: Problem[]; unknown: string[]; }
interface ReplicaInfo { name: string; node: string; state: string; pid: number; port: number; version: number; reason: string; spare: boolean; description: string; stopped_unhealthy: boolean; stopped_by_user: boolean; stopped_by_all: boolean; }
interface ReplicatedProgram { group: string; name: string; job: boolean; all: boolean; uneven: boolean; bare_name: boolean; manual_task: boolean; task: boolean; server: string; nodes: string[]; replicas: ReplicaInfo[]; }
interface Release { name: string; number: number; file: string; sum: string; since: number; user: string; nodes: string[]; former_number: number; commit: Commit; }
interface ReleaseDifference { name: string; node: string; text: string; }
interface ReleaseStatus { releases: Release[]; rollouts: Rollout[]; differences: ReleaseDifference[]; }
interface OutputLine { node: string; text: string; }
interface RolloutTimes { prepare: number; prepare_once: number; starts: number; soak: number; after: number; }
interface RolloutOutput { rollout: Rollout; output: OutputLine[]; cursor: string; times: RolloutTimes; }
interface SecretInfo { name: string; changed: string; by: string; }
interface SecretChange { deployed: boolean; covered: string[]; warnings: string[]; }
interface DataCopy { node: string; age: number; }
interface DataState { name: string; kind: string; node: string; age: number; size: number; reason: string; }
interface Data { app: string; node: string; state: string; generation: number; absence: string; size: number; copy_every: number; copies: DataCopy[]; export_state: string; export_age: number; states: DataState[]; warnings: string[]; }
interface Owner { name: string; node: string; token: number; until: number; }
interface Voting { voters: string[]; problem: string; }
interface Endpoint { service: string; address: string; port: number; name: string; node: string; }
}
