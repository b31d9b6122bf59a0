#!/bin/sh
# Usage: run-etcd.sh <run directory> <command of etcd>...
#
# Runs etcd once, independently of the nanny that starts this script. It copies etcd's log to the task's log, and
# leaves etcd's exit status, last lines, compaction hashes and refusals of clients for whichever nanny runs by then
# (run-directory.ts).

export run="$1"
shift

# etcd blocks while its log is not read, and it logs thousands of lines a second when it is overloaded. The shell's
# own `read` is too slow for that, because it makes a system call for each byte.
# Without `-W interactive`, mawk waits for a full buffer; other awks ignore the option.
# The nanny writes to the same log, so each line must be one write: unbuffered mawk 1.3.4 writes ORS separately. A pipe
# keeps a write of up to 4,096 bytes whole (pipe(7), PIPE_BUF).
copy_log() {
  awk -W interactive '
    BEGIN { kept = 60 }
    /^[{]"/ { in_dump = 0 }
    # The stack traces that follow a panic would displace its message.
    /^goroutine / { in_dump = 1 }
    !in_dump { last[count++ % kept] = $0 }
    { printf "%s", (/^[{]"/ ? "{\"source\":\"etcd\"," substr($0, 2) : $0) "\n"; fflush() }
    /"msg":"storing new hash"/ {
      hashes[hashed++ % 10] = $0
      file = ENVIRON["run"] "/etcd.hashes"
      for (n in hashes) print hashes[n] > file
      close(file)
    }
    # The pattern selects lines for observe/refusal-log.ts. A tab stands for the middle of a long line. After close, the next
    # print empties the file.
    /"msg":"(rejected connection on client|invalid auth|cannot find a user for)|"error":"auth: (permission denied|user name)/ {
      file = ENVIRON["run"] "/etcd.refusals"
      print (length($0) > 1000 ? substr($0, 1, 800) "\t" substr($0, length($0) - 199) : $0) > file
      fflush(file)
      if (++refused % 200 == 0) close(file)
    }
    END {
      tail = ENVIRON["run"] "/etcd.tail"
      for (n = count > kept ? count - kept : 0; n < count; n++) print last[n % kept] > tail
    }' 2>/dev/null
}

{
  "$@" 2>&1 &
  echo "$! $$" >"$run/etcd.pid"
  wait $! 2>/dev/null
  echo $? >"$run/etcd.status"
} | {
  # If the task's log cannot be written, awk exits and some lines are lost. etcd must still have a reader.
  until copy_log; do read -r _ || break; done
}
