// Package appdata is the part that keeps the data of apps: it marks the data of sticky apps, and saves, restores, moves
// and copies it. Package sticky has the protocol, package snapshot reads and sends the files, and package datadir has
// the steps on disk.
//
// Part takes a command on any node, and sends a request to the node that has to act. There the app's keeper serves it. A
// command only stages data and decides. All later steps are duties, which a follower derives from the marks, so they
// need neither the client nor the other node, and continue after a restart.
//
// # The path of an app's data
//
//  1. The app writes to its shared folder, which appdir.Switch links into each version.
//  2. Other files count as written if they change after appdir.Dir.Seal. appdir.Switch.Survey lists them in all places,
//     survey.Survey.Decide says what a command does, and appdir.Dir.RemoveFolder keeps them when it prunes the version.
//  3. A sticky app runs only on the node that has its data. Each node stores and publishes a sticky.Mark, from which
//     sticky.Decide derives that node. [Marks.AdmitApp] refuses starts elsewhere, also in a failover.
//  4. snapshot.Take reads the data of one instant, while the process manager pauses the app. A copier sends the changes
//     to another node, and [Part.TakeSnapshot] keeps them locally before the commands of a deploy.
//  5. A move or a restore only stages data and raises the mark's generation. The follower does the rest.
package appdata
