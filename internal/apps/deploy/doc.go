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
// Start reading at part.go, driver.go and tasks.go. Each of the following paragraphs names the files at which to begin.
// Further files of a subject have similar names.
//
// The three kinds. kinds.go has the interface that sets (set*.go), releases (releases.go) and apps (apps.go and the
// other app*.go) implement. versionstore.go keeps their code, and package appdir has all access to their paths.
//
// Requests. apply.go, deploy.go and upload*.go receive a version, and plan*.go say what it would change. preflight.go
// refuses a version before anything changes, with the help of authorize.go.
//
// Tasks. A node fetches a version (content*.go), runs its commands (command.go and migration.go), and switches to it
// (trials.go and replica*.go). rollback.go undoes the switch, and catchup.go serves a node that was away.
//
// Exclusive programs. exclusiveorder.go and handover*.go keep such a program from overlapping its successor, and
// leasedelay.go does the same for a node that has dropped out of the roll-out. successors.go judges the successor.
//
// Verdicts. judges.go decides whether a new version works. Package pages compares its front page with the old
// one, and package requests weighs the visitors' failed requests, which requestsource.go counts. restart*.go apply both
// to a restart with changed secrets.
//
// Protection of data. appdata.go, appshared.go and appwritten.go keep a deploy from leaving an app's files behind.
// displaced.go and kept*.go preserve versions that would otherwise be lost.
//
// Peers and users. peers.go and updates.go exchange the state of the roll-outs, and topology.go hides whether there is
// a cluster. Package peercall calls a function on another node. follow*.go and output*.go show the progress, and
// verify.go has checks for the doctor command. upgrade.go and resume.go continue a roll-out after an upgrade in place.
package deploy
