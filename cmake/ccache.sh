# Sourced in the project's top folder by the scripts that build. With ccache, a second checkout of the same sources
# compiles nothing, because paths are hashed relative to the checkout.
#
# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
if command -v ccache >/dev/null; then
    export CMAKE_C_COMPILER_LAUNCHER="${CMAKE_C_COMPILER_LAUNCHER:-ccache}" CCACHE_BASEDIR="$PWD" CCACHE_NOHASHDIR=1
    export CCACHE_SLOPPINESS=locale # Or a build by hand would share nothing with those of the scripts.
fi
