# A hostile mail meets GMime in this program alone. `muster` and `muster-web` start it.
add_library(mime STATIC mime_date.c mime_html.c mime_mail.c mime_text.c)
target_link_libraries(mime PUBLIC protocol PRIVATE room_flags PkgConfig::GMIME)
set_property(TARGET mime PROPERTY ROOM_FOLDERS ${CMAKE_CURRENT_SOURCE_DIR})

add_executable(muster-mime mime_main.c)
target_link_libraries(muster-mime PRIVATE mime client room_flags)
target_link_options(muster-mime PRIVATE -pie)
set_property(TARGET muster-mime PROPERTY RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/..)
install(TARGETS muster-mime RUNTIME DESTINATION libexec/muster)
