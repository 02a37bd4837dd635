// Package datadir keeps the data of apps on the disks of one node: it marks data, stages it, puts it in place, sets it
// aside, and holds the copies of other nodes' data. It knows nothing of processes or the network.
//
// Start reading at Dir. Each change can be interrupted at any point, and continues from the stored Record.
//
// A data folder itself never moves, because it may be a mount point, and has an owner and access rules. Only its entries
// are renamed, to and from a work folder on the same mount. The app's user may own the data, so the package works with
// open folders, and follows no link in them.
package datadir
