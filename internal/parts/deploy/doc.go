// Package deploy distributes configuration sets (supervisorctl apply) and releases and apps (supervisorctl deploy) to
// the nodes of a cluster, and rolls them back.
//
// The state machine in package rollout decides what each node does next. This package feeds it events and carries out
// its tasks on the disk, the network and the local processes. These terms are used throughout:
//
//   - A subject is one named set, release or app. Each of its versions has a number and a SHA-256.
//   - A trial activates a version on one node and monitors the affected processes for the soak time.
//   - A version is committed once all nodes have passed their trials. A failed trial causes a rollback.
//   - A node that missed a roll-out catches up by adopting the committed version.
//
// Start reading at part.go, driver.go, kinds.go and tasks.go. The other files are grouped as follows:
//
//   - Requests: apply.go, deploy.go, upload.go, receive.go, preflight.go, authorize.go and status.go.
//   - Tasks: trials.go, rollback.go, migration.go, starts.go and catchup.go.
//   - Replicas: replicaplan.go, replicatasks.go and spared.go.
//   - Sets: sets.go, setfiles.go, proposedrules.go and plan*.go.
//   - Releases: releases.go.
//   - Apps: apps.go, apprequests.go, appplan.go, appmanifest.go, apppath.go and appaccess.go.
//   - The code of releases and apps: versionstore.go, folders.go, holders.go and command.go. Package appdir has
//     all access to their paths.
//   - The templates of sets and apps: templates.go.
//   - Communication between nodes: peers.go, transfer.go, content*.go, download.go and relay.go.
//   - The differences between a cluster and a standalone daemon: topology.go.
//   - Progress and command output: follow*.go, output*.go and notes.go.
//   - In-place upgrades and older daemons: upgrade.go, resume.go and compat.go.
//   - Checks for the doctor command: verify.go, identity.go and leftovers.go.
package deploy
