// Package sticky decides on which node the data of a sticky app is live, and thus where the app may run.
//
// Each node stores a [Mark] for the app, and publishes it once it is on disk. [Decide] derives a [Placement] from the
// marks, and [Mark.NextDuty] says what a node has to do about it. No clock and no timeout takes part, so an interrupted
// change continues from the marks alone.
//
// A move has these steps:
//
//  1. The source copies the data while the app serves, sets Mark.IsHeld, and sends the rest when the app has stopped.
//  2. The target verifies and syncs the data, and stores the next [Claim] as Mark.Staged.
//  3. The source stores that claim as Mark.Known. This decides the move: its own data is outdated from now on.
//  4. The target learns of the claim, and installs its staged data. The source sets its data aside.
//
// In a restore, one node does the steps 2 and 3 in a single write.
//
// Data that is older than a copy on a reachable node counts as missing; see [Age]. A new claim ends that state, because
// ages compare only within one generation. The package does no I/O.
package sticky
