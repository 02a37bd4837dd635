// Package userpath names the files that an app has for each of its users: a home folder, and a socket for event
// listeners. The names contain the user's name, because the ID can differ after a restore. Start with [Of].
package userpath
