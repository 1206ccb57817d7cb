add_room(base
    SOURCES address_scope.c alloc.c arena.c back_off.c bits.c catalogue.c clock.c codec.c codec_decode.c coded.c coded_failure.c coded_field.c coded_words.c
            crc32c.c disk_room.c fault.c file.c gate.c hex.c listener.c log.c program.c random.c secret.c skim.c slice.c socket_address.c
            status.c stream.c stream_open.c stream_send.c stream_tls.c temp_file.c text.c tls.c tls_chain.c typed_text.c utf8.c x509.c x509_make.c x509_pem.c
    DOOR    address_scope.h alloc.h arena.h array.h back_off.h bits.h catalogue.h clock.h codec.h coded.h crc32c.h disk_room.h fault.h file.h gate.h hex.h log.h number.h program.h random.h secret.h skim.h slice.h
            state_machine.h status.h stream.h temp_file.h text.h tls.h typed_text.h utf8.h x509.h
    NEEDS   PkgConfig::MSGPACK PkgConfig::UV PkgConfig::SYSTEMD PkgConfig::UTF8PROC OpenSSL::SSL OpenSSL::Crypto)
target_sources(base PRIVATE ${CATALOGUE_FOLDER}/catalogue_rows.c)
target_include_directories(base PUBLIC ${CATALOGUE_FOLDER})
add_dependencies(base catalogue)
