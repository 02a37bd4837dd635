// Package storage is the part of the daemon that opens the state folder, which holds the data that must survive a
// restart. It also finds the orphans of a daemon that was killed. Start reading at [Part.Open].
package storage
