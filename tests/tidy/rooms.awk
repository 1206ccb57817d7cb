# The rules of the rooms, as far as the text of the sources shows them (ARCHITECTURE.md, "Folders").
#
#     awk -f rooms.awk order.txt FILES LINES
#
# order.txt: a library and its rooms from the ground up; between commas stand rooms that know nothing of
# each other, and "." is the library's own folder. A room with folders, such as client/muster, has a line
# of its own. FILES: the .c and .h files, one a line. LINES: every #include and every line of the
# CMakeLists.txt, as `grep -n` prints them. A complaint is a line.
#
# SPDX-License-Identifier: Apache-2.0

function complain(rule, where) { print "tidy: " rule ": " where }

function folder_of(path) { sub(/\/[^\/]*$/, "", path); return path }

# A header behind the library's door belongs to the room that has a source of its name.
function room_of(path,    part, count, stem) {
    count = split(path, part, "/")
    if (part[2] == "include") {
        stem = part[count]
        sub(/\.h$/, "", stem)
        return (part[1], stem) in home_of_source ? home_of_source[part[1], stem] : ""
    }
    return count == 2 ? "." : part[2]
}

# The folder within a room: "cli" of client/muster/cli/cli.h.
function inner_room_of(path,    part) { return split(path, part, "/") == 3 ? "." : part[3] }

function starts_with_one_of(path, list,    part, count, i) {
    count = split(list, part, " ")
    for (i = 1; i <= count; i++) {
        if (index(path, part[i]) == 1) {
            return 1
        }
    }
    return 0
}

function check_outside(file, header, where,    library) {
    for (library in homes) {
        if (header ~ ("^" library) && !starts_with_one_of(file, homes[library])) {
            complain("only " homes[library] " may include this", where)
        }
    }
}

function check_order(library, from, to, where) {
    if ((library, from) in rank && (library, to) in rank && from != to &&
        rank[library, to] >= rank[library, from]) {
        complain(library "/" from " stands below " to " or beside it", where)
    }
}

function check_own(file, header, where,    library, room, part, count) {
    library = file
    sub(/\/.*/, "", library)
    room = room_of(file)
    count = split(header, part, "/")
    if (header ~ /^\.\.?\//) {
        complain("climb no walls; include \"room/header.h\"", where)
    } else if (count == 1) {
        if (!((folder_of(file) "/" header) in files)) {
            complain("\"x.h\" is a file of the same folder", where)
        }
    } else if (part[1] == "catalogue") {
        return # Generated, and part of base.
    } else if (part[2] == "schema" && index(" " uses[library] " ", " " part[1] " ") > 0) {
        return # Generated. These types are below every room of their library.
    } else if (part[1] in uses) {
        if (index(" " uses[library] " ", " " part[1] " ") == 0) {
            complain(library " knows nothing of " part[1], where)
        } else if (!((part[1] "/include/" header) in files)) {
            complain("\"" part[1] "/x.h\" is a header of its include folder", where)
        } else if (part[1] == library && library != "store") {
            # The public headers of store define the types that all its folders share.
            check_order(library, room, room_of(library "/include/" header), where)
        }
    } else if ((library "/" room "/" header) in files && part[1] != inner_room_of(file)) {
        check_order(library "/" room, inner_room_of(file), part[1], where)
    } else if (part[1] == room || !((library "/" header) in files)) {
        complain("\"room/x.h\" is a file of another room of this library", where)
    } else {
        check_order(library, room, part[1], where)
    }
}

# Sources stand in the order of the rooms, from one bracket to the next.
function check_build(file, text,    library, word, count, i, room) {
    library = folder_of(file)
    sub(/#.*/, "", text)
    if (text ~ /\(/) {
        highest = 0
    }
    gsub(/[()]/, " ", text)
    count = split(text, word, " ")
    for (i = 1; i <= count; i++) {
        if (word[i] !~ /\.c$/) {
            continue
        }
        built[library "/" word[i]] = 1
        room = room_of(library "/" word[i])
        if ((library, room) in rank) {
            if (rank[library, room] < highest) {
                complain("sources are listed in the order of the rooms", file ": " word[i])
            }
            highest = rank[library, room]
        }
    }
}

BEGIN {
    uses["base"] = "base"
    uses["store"] = "base store"
    uses["consensus"] = "base consensus"
    uses["protocol"] = "base protocol"
    uses["client"] = "base protocol client"
    uses["server"] = "base store consensus protocol"

    homes["lmdb\\.h"] = "store/"
    homes["raft"] = "consensus/"
    homes["msgpack"] = "base/"
    homes["systemd/"] = "base/"
    homes["uv\\.h"] = "base/ client/feed/ consensus/ server/"
    # The program starts libcurl and names its version.
    homes["curl/"] = "server/https/ server/musterd/ server/health/checkup_node.c client/muster/notify/notice_curl.h"
    homes["jansson\\.h"] = "client/ server/ protocol/extract/indicator_json.c"
    homes["idn2\\.h"] = "protocol/record/"
    homes["utf8proc\\.h"] = "base/utf8.c protocol/record/"
    homes["liboath/"] = "server/handlers/"
    homes["qrencode\\.h"] = "server/handlers/"
    homes["gumbo\\.h"] = "client/mime/"
    homes["confuse\\.h"] = "server/node/"
    homes["microhttpd"] = "client/web/"
}

FNR == 1 { input++ }

input == 1 {
    for (i = 2; i <= NF; i++) {
        count = split($i, beside, ",")
        for (j = 1; j <= count; j++) {
            rank[$1, beside[j]] = i
        }
    }
    ordered[$1] = 1
}

input == 2 {
    files[$0] = 1
    count = split($0, part, "/")
    if (part[1] in uses && part[2] != "include") {
        stem = part[count]
        if (sub(/\.c$/, "", stem)) {
            home_of_source[part[1], stem] = room_of($0)
        }
        if (part[1] in ordered && !((part[1], room_of($0)) in rank)) {
            complain("order.txt has no such room", $0)
        }
        if (count > 3 && !((part[1] "/" part[2], part[3]) in rank)) {
            complain("order.txt has no such room", $0)
        }
    }
}

input == 3 {
    colon = index($0, ":")
    file = substr($0, 1, colon - 1)
    text = substr($0, colon + 1)
    sub(/^[0-9]+:/, "", text)
    if (file ~ /CMakeLists\.txt$/) {
        check_build(file, text)
    } else if (match(text, /<[^>]+>/)) {
        check_outside(file, substr(text, RSTART + 1, RLENGTH - 2), $0)
    } else if (match(text, /"[^"]+"/)) {
        check_own(file, substr(text, RSTART + 1, RLENGTH - 2), $0)
    }
}

END {
    for (file in files) {
        library = file
        sub(/\/.*/, "", library)
        if (library in uses && file ~ /\.c$/ && !(file in built)) {
            complain("no CMakeLists.txt names it", file)
        }
    }
}
