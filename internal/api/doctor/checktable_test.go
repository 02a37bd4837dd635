package doctor

// checkDescription is a row of docs/reference/doctor-checks.md. The texts are Markdown.
type checkDescription struct {
	Check   Check
	Meaning string
	Remedy  string
}

// checkTable describes every Check, grouped by the sections of the page.
var checkTable = []struct {
	Title string
	Rows  []checkDescription
}{
	{Title: "Programs", Rows: []checkDescription{
		{
			Check:   Fatal,
			Meaning: "A program is FATAL or UNKNOWN.",
			Remedy:  "`why NAME` shows the cause. Remove it, and start the program.",
		},
		{
			Check:   Exited,
			Meaning: "A program has exited unexpectedly, or a job's run has failed.",
			Remedy:  "Read `crash NAME`. `start NAME` tries again.",
		},
		{
			Check:   Flapping,
			Meaning: "A program was restarted three times within 10 minutes, and has not recovered yet.",
			Remedy:  "Read `crashes NAME`.",
		},
		{
			Check: Unstable,
			Meaning: "A replica has failed to start, or had to wait for its restart. The warning lasts 30 s, even if " +
				"the replica runs again.",
			Remedy: "Read `why NAME`.",
		},
		{
			Check: Unhealthy,
			Meaning: "A running program fails its `alive_check` or an app's `ready_check`. Or the check has stopped " +
				"the program, or has restarted it within 30 s.",
			Remedy: "Read `logs NAME`, and restart a replica that hangs.",
		},
		{
			Check:   Needs,
			Meaning: "A program waits for a dependency that will not start.",
			Remedy:  "Start the dependency, or correct `depends_on`.",
		},
		{
			Check:   Missing,
			Meaning: "A managed process should run and does not, with no repair in progress. Or no node can run a job. The check also warns if an application runs without a `required` process.",
			Remedy:  "Use `start_process`, bring back a node that may run it, or change its rules.",
		},
		{
			Check:   Missed,
			Meaning: "A job has missed a run, or its run hangs. The problem lasts until a run succeeds.",
			Remedy:  "Remove the cause. `start NAME` runs the job at once.",
		},
		{
			Check:   Conflict,
			Meaning: "A program runs on several nodes and must run on one.",
			Remedy: "`conciliate SENICIDE` keeps the newest process. For an exclusive program, stop the other copies " +
				"and check its data.",
		},
		{
			Check: Leak,
			Meaning: "`memory_restart` has restarted a process within a day, or its memory has grown steadily by 100 " +
				"MB and 25 % over at least 15 minutes. The first 5 minutes of a run do not count. Growth is found " +
				"only with `history` and `[inet_http_server]`.",
			Remedy: "Fix the leak. Until then, set `memory_restart`.",
		},
		{
			Check:   Outlived,
			Meaning: "A process still runs after its program has ended.",
			Remedy:  "End the process. Keep the command in the foreground, or set `stopasgroup` or `kill_tree`.",
		},
		{
			Check: Limits,
			Meaning: "A program runs without its `memory_max`, `memory_high`, `cpu_max` or `pids_max`, because the " +
				"host gives it no cgroup or lacks a controller.",
			Remedy: "Delegate a cgroup with that controller to the daemon.",
		},
		{
			Check: Protected,
			Meaning: "The host cannot enforce a sandbox option, or only in part. Or a file that the option names was " +
				"replaced after the program's start.",
			Remedy: "Follow the hint, which may ask for a later kernel. For a replaced file, restart the program and " +
				"name the file's folder instead.",
		},
	}},
	{Title: "Apps", Rows: []checkDescription{
		{
			Check: Degraded,
			Meaning: "A program has lacked replicas for 30 s, outside a roll-out or a restart that makes progress. " +
				"A warning comes earlier if a replica fails to start or " +
				"the cluster cannot repair it.",
			Remedy: "`apps APP` shows why each replica is down.",
		},
		{
			Check: Deploy,
			Meaning: "An app's last deploy or migration has failed, or a release's rollback. This warning does not " +
				"change the exit status of `doctor`. Only a failed first deploy makes the app `down`.",
			Remedy: "Correct the app and deploy again. A successful roll-out ends the warning.",
		},
		{
			Check: Behind,
			Meaning: "A node lacks the version that the cluster uses, another version has displaced its own, or it has " +
				"state from before it joined.",
			Remedy: "Remove what keeps the node from catching up. For other state, the hint says how to use or delete " +
				"it.",
		},
		{
			Check: Replicas,
			Meaning: "Replicas are at risk: the nodes' files differ, a node cannot store counts and stops, ports " +
				"overlap, `nodes` matches no node, a single replica could move away from its data, all replicas " +
				"share one host, a replica has missed a version, a secret or a restart, a restart has halted with " +
				"[changed secrets](replicas.md#changed-secrets), a surplus copy still serves, " +
				"or the cluster has logins but no secret.",
			Remedy: "Correct the option or the node that the problem names. `rebalance APP` spreads replicas.",
		},
		{
			Check:   Clash,
			Meaning: "Several apps use the same domain, service or other resource.",
			Remedy:  "Give each app its own, and deploy again.",
		},
		{
			Check: Data,
			Meaning: "An app has a database outside its shared paths, data of it was set aside, or its data node is missing. " +
				"Until a node has first heard from the data node, this is only a warning, for up to 2 minutes.",
			Remedy: "Follow the hint. See [local data](../apps/local-data.md).",
		},
		{
			Check:   Requests,
			Meaning: "A program runs, but its requests keep failing with a status of 500 or more, or get no response.",
			Remedy:  "Read `logs NAME`. Roll back if a deploy was the cause.",
		},
		{
			Check: Ingress,
			Meaning: "The ingress cannot open a port, does not start, is unreachable from another node, or cannot " +
				"write its `access_log`. Or `acme` differs between nodes.",
			Remedy: "Free the port, open the firewall, or correct `[ingress]` and run `update`.",
		},
		{
			Check: Certificate,
			Meaning: "A domain's certificate is missing, in the last sixth of its lifetime, from a staging authority, " +
				"or still to be replaced or revoked.",
			Remedy: "Remove the reason that the problem shows, such as a wrong DNS record or a closed port.",
		},
		{
			Check: Services,
			Meaning: "A template is not applied, or its target was edited or removed. Or the port of `[dns_server]` is " +
				"in use, or the endpoints of unreachable nodes are unknown.",
			Remedy: "Correct the template and run `reread`, free the port and restart the daemon, or restore the " +
				"connection.",
		},
	}},
	{Title: "Hosts", Rows: []checkDescription{
		{
			Check: Disk,
			Meaning: "A file system for logs or state hangs, or has less than 5 % and less than 1 GB free. Or the node " +
				"cannot save its state or a lease, or keeps unused versions or state from before a restore.",
			Remedy: "Free some space, keep fewer logs, or repair the mount.",
		},
		{
			Check:   Memory,
			Meaning: "90 % of the host's memory is in use.",
			Remedy:  "`top` shows the programs that use it. Limit them with `memory_max`.",
		},
		{
			Check:   Descriptors,
			Meaning: "90 % of the daemon's file descriptors are in use.",
			Remedy:  "Raise `minfds`, and systemd's `LimitNOFILE`.",
		},
		{
			Check: Log,
			Meaning: "A log cannot be written, or was removed. A program's next output recreates its log; the warning " +
				"then lasts for an hour, or until `clear` or the next start.",
			Remedy: "Free some space, correct the permissions, or choose another path.",
		},
		{
			Check: Kernel,
			Meaning: "The kernel, a sandbox or a system call filter refuses a feature: subreaper, `clone`, `/proc`, " +
				"`memfd_create` or inotify, and in a cluster timerfd or netlink.",
			Remedy: "Allow the feature, unless you can do without what the problem names.",
		},
		{
			Check: Changed,
			Meaning: "A configuration or rules file has changed or become unreadable, an installed app cannot be " +
				"loaded, or options in the files are not in force.",
			Remedy: "Review `plan`, and run `update` or `reread_rules`. Deploy a broken app again.",
		},
		{
			Check: Notify,
			Meaning: "A receiver has failed or refused the last notification, or its `url` accepts no connection " +
				"within 3 s.",
			Remedy: "Repair the receiver or its section, and run `notify-test NAME`.",
		},
	}},
	{Title: "The cluster", Rows: []checkDescription{
		{
			Check: Lost,
			Meaning: "A member no longer responds, or has not returned from a reboot. A warning means that most " +
				"other nodes have lost a node three times within 10 minutes. If only two nodes run and lose each " +
				"other, the warning names their link.",
			Remedy: "Start the node, or run `remove-node` if it is gone for good.",
		},
		{
			Check:   Ports,
			Meaning: "A node was never reached, or two nodes cannot reach each other in one direction or both.",
			Remedy:  "Start the node, and open its port to the other nodes.",
		},
		{
			Check: Majority,
			Meaning: "The voters have no majority, or would lose it with one more failure. Or their number is " +
				"unsuitable, or a change of voters is unfinished. Or the cluster has had no Master for 10 minutes.",
			Remedy: "Bring the voters back. Use three or five, and the same on all nodes.",
		},
		{
			Check:   Drained,
			Meaning: "A user has drained a node.",
			Remedy:  "Run `undrain NODE` after the maintenance.",
		},
		{
			Check:   Secret,
			Meaning: "A node has a different cluster secret.",
			Remedy:  "Give all nodes the same `cluster_secret`.",
		},
		{
			Check:   Names,
			Meaning: "Two nodes have the same name, or a name in the configuration matches no process.",
			Remedy:  "Correct the name.",
		},
		{
			Check:   Options,
			Meaning: "The nodes differ in options of `[rpcinterface:supvisors]`.",
			Remedy:  "Give all nodes the same values.",
		},
		{
			Check:   Rules,
			Meaning: "The nodes have different rules, or a rule is invalid or has no effect.",
			Remedy:  "Correct the files on all nodes, and run `reread_rules`.",
		},
		{
			Check: Versions,
			Meaning: "The nodes run different versions or builds, or one still runs the Python Supervisor. Or a check " +
				"has failed because of a bug.",
			Remedy: "Finish the upgrade on all nodes. Report a failed check.",
		},
		{
			Check: Clock,
			Meaning: "Clocks differ by more than 2 s, or a clock was ahead: jobs may have run early or twice, " +
				"or a command is dated in the future.",
			Remedy: "Synchronize the clocks with NTP. Check the results of the jobs, " +
				"and after a [split](rollouts.md#after-a-network-split) the versions and secrets.",
		},
	}},
	{Title: "Security", Rows: []checkDescription{
		{
			Check: Access,
			Meaning: "A cluster has users but no secret. A port without a login accepts `apply` or `deploy`, or no " +
				"user applies to it. An app with operators runs as the daemon's user, apps share a user but not " +
				"their operators, or an app gets a credential of the node.",
			Remedy: "Add the secret or the login. Give each app its own account and secrets.",
		},
		{
			Check: Link,
			Meaning: "The daemon refuses a path in the configuration, because another user could have planted a link " +
				"in it.",
			Remedy: "Write the real path, or correct the owner of the link.",
		},
		{
			Check:   Expiry,
			Meaning: "A certificate or token expires soon, or no member has the key of the authority.",
			Remedy:  "Replace the credential. For a lost key, run `rotate-authority`.",
		},
		{
			Check: Identity,
			Meaning: "A node was removed or revoked, is a clone of another host, has no certificate, or has missed a " +
				"rotation of the authority. Or a rotation is unfinished.",
			Remedy: "Join the node again, or `undrain` a removed one. Repeat an unfinished `rotate-authority`.",
		},
	}},
}
