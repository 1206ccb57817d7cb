-- One day of invented mail for full_node.py: rows in the table `mail`, and the same facts as two mail logs.
-- DuckDB writes them, because Python would need longer than the node. All chance comes from hashes of the MID.
--
-- SPDX-License-Identifier: Apache-2.0
CREATE TEMP MACRO chance(n, salt) AS (hash(hash(n) // 2 + salt) >> 11) / 9007199254740992;
CREATE TEMP MACRO long_tail(n, salt, size) AS floor(pow(size, chance(n, salt)))::BIGINT; -- k occurs as often as 1 / k.
CREATE TEMP MACRO hex_of(n) AS lower(hex(hash(n) | 1152921504606846976));
CREATE TEMP MACRO token(n) AS
    replace(base64(unhex(concat(sha256(n), sha256(n || 1), sha256(n || 2), sha256(n || 3), sha256(n || 4)))), '/', '_');
SET VARIABLE syllables = ['nrstlmdkbgpfv'[1 + k % 13] || 'aeiou'[1 + k % 5] FOR k IN range(64)];
CREATE TEMP MACRO syllable(n) AS getvariable('syllables')[1 + (n & 63)];
CREATE TEMP MACRO word(n) AS concat(syllable(n), syllable(n >> 6), syllable(n >> 12));
CREATE TEMP MACRO person(n) AS word(n % 700) || '.' || word(n) || '@corp.example';
CREATE TEMP MACRO stamp(moment) AS chr(10) || strftime(moment, '%a %b %d %H:%M:%S %Y Info: ');

CREATE TEMP TABLE today AS
WITH numbered AS (
    SELECT $first_mid + i AS mid, i / $count AS part, i BETWEEN 50000 AND 51999 AND i % 4 = 0 AS is_bait
    FROM range($count) AS numbers(i)
), drawn AS (
    SELECT *, NOT is_bait AND chance(mid, 1) < 0.12 AS is_outgoing, long_tail(mid, 2, 100000) AS site,
        if(is_bait OR is_outgoing, 0.24 + 0.76 * chance(mid, 3), chance(mid, 3)) AS fate,
        word(site) || '.test' AS partner, long_tail(mid, 4, 20000000) AS document,
        floor(15000 * pow(chance(mid, 5), 2))::BIGINT AS employee
    FROM numbered
)
SELECT mid, is_outgoing,
    TIMESTAMP '$date' + to_seconds(floor(86000 * (part + 0.11 * sin(2 * pi() * part)))) AS start,
    CASE WHEN is_bait THEN 'payroll@bait-$date.test' WHEN is_outgoing THEN person(employee)
         WHEN chance(mid, 6) < 0.15 THEN 'bounce-' || hex_of(mid) || '@' || partner
         ELSE word(site + long_tail(mid, 7, 100)) || '@' || partner END AS sender,
    split_part(sender, '@', 2) AS sender_domain,
    [if(is_outgoing, word(site + k) || '@' || partner, person(employee + k))
     FOR k IN range(if(chance(mid, 8) < 0.8, 1, 3))] AS recipients,
    if(is_outgoing, '10.0.0.25', concat_ws('.', 198, 18 + site % 2, hash(site) % 256, site % 251)) AS ip,
    site % 19 <> 7 AS has_tls,
    concat('<', hex_of(-mid), '.', mid, '@', sender_domain, '>') AS message_id,
    if(is_bait, 'Confirm your salary account',
       array_to_string([word(w) FOR w IN [long_tail(mid, 20 + k, 60000) FOR k IN range(3 + mid % 7)]], ' ')) AS subject,
    least(2000 + floor(9000 / pow(1 - chance(mid, 9), 1.1)), 30000000)::BIGINT AS size,
    if(is_bait, ['https://bait-$date.test/login'],
       [concat('https://www.', if(k = 0, partner, 'cdn' || long_tail(mid, 30 + k, 30000) || '.test'), '/',
               long_tail(mid, 40 + k, 500), if(chance(mid, 50 + k) < 0.8, '?id=' || token(mid || k), ''))
        FOR k IN range(long_tail(mid, 10, 9) - 1)]) AS urls,
    if(NOT is_bait AND chance(mid, 11) < 0.25,
       word(document) || document || if(document % 97 = 50, '.docm', ['.pdf', '.png', '.xlsx', '.zip'][1 + document % 4]),
       NULL) AS file,
    sha256(file) AS sha256,
    CASE WHEN fate < 0.01 THEN 'threat' WHEN fate < 0.24 THEN 'spam'
         WHEN fate >= 0.25 AND fate < 0.26 THEN 'stopped' ELSE 'clean' END AS class,
    CASE WHEN fate < 0.0002 THEN 'delivered' WHEN fate < 0.24 THEN 'dropped' WHEN fate < 0.25 THEN 'bounced'
         WHEN fate < 0.26 THEN 'quarantined' ELSE 'delivered' END AS result,
    fate >= 0.25 AND fate < 0.29 AS was_held
FROM drawn;

-- Once a week, the day's last 302 MIDs are large mailings: a spam to 1,000 people, the copies that 300 of them release,
-- and a newsletter to 5,000. The spam and its copies are one email, and share an `origin`.
CREATE OR REPLACE TEMP TABLE today AS
WITH placed AS (SELECT *, if($has_mailings, mid - ($first_mid + $count - 302), -1) AS place FROM today)
SELECT * EXCLUDE (place), NULL::BIGINT AS origin FROM placed WHERE place < 0
UNION ALL BY NAME
SELECT mid, false AS is_outgoing, if(place = 301, NULL, mid - place) AS origin,
    TIMESTAMP '$date 23:53:30' + to_seconds(if(place = 301, 320, 0)) AS start,
    if(place = 301, 'weekly.test', 'offers.test') AS sender_domain, 'news@' || sender_domain AS sender,
    if(place IN (0, 301), [person(k) FOR k IN range(if(place = 0, 1000, 5000))], [person(3 * place)]) AS recipients,
    '198.19.0.1' AS ip, true AS has_tls, concat('<$date@', sender_domain, '>') AS message_id,
    'News of this week' AS subject, 50000 AS size, []::TEXT[] AS urls, if(place = 301, 'clean', 'spam') AS class,
    if(place = 0, 'quarantined', 'delivered') AS result, false AS was_held
FROM (SELECT mid, place FROM placed WHERE place >= 0);

CREATE TABLE IF NOT EXISTS mail AS FROM today LIMIT 0;
DELETE FROM mail WHERE mid >= $first_mid;
INSERT INTO mail FROM today;

CREATE TEMP MACRO delivery(t, m, recipients) AS
    concat(t, 'Message done DCID ', m, ' MID ', m, ' to RID ', range(len(recipients))::TEXT,
           t, 'MID ', m, ' RID ', range(len(recipients))::TEXT, ' Response ''250 Queued as ', hex_of(m), '''');
-- The last recipient's mailbox is full for three days. The retries are in the first day's log, as if one feed ran on.
CREATE TEMP MACRO slow_delivery(start, m, last) AS concat(
    array_to_string([concat(stamp(start), 'Message done DCID ', m, ' MID ', m, ' to RID ',
                            range(k, least(k + 50, last))::TEXT) FOR k IN range(0, last, 50)], ''),
    array_to_string([concat(stamp(start + to_hours(k)), 'Delayed: DCID ', m, ' MID ', m, ' to RID ', last,
                            ' - 4.1.0 - Unknown address error (''452'', [''4.2.2 Mailbox full'']) []')
                     FOR k IN range(72)], ''),
    stamp(start + to_hours(72)), 'Message done DCID ', m, ' MID ', m, ' to RID [', last, ']');
CREATE TEMP MACRO released_copy(t, m, origin, sender, recipients) AS
    concat(t[2:], 'Start MID ', m, ' ICID 0 (ISQ Released Message)', t, 'ISQ: Reinjected MID ', origin, ' as MID ', m,
           t, 'MID ', m, ' ICID 0 From: <', sender, '>', t, 'MID ', m, ' ICID 0 RID 0 To: <', recipients[1], '>',
           delivery(t, m, recipients), t, 'Message finished MID ', m, ' done');

COPY (
    SELECT if(origin < mid, released_copy(stamp(start + to_seconds(mid - origin)), m, origin, sender, recipients),
      concat(
        t[2:], 'New SMTP ICID ', m, ' interface Data (192.0.2.1) address ', ip, ' reverse dns host mx.', sender_domain,
        ' verified yes',
        t, 'ICID ', m, if(is_outgoing, ' RELAY SG RELAYLIST match 10.0.0.25 SBRS rfc1918',
                          ' ACCEPT SG UNKNOWNLIST match sbrs[-1.0:10.0] SBRS 3.5'),
        if(has_tls, concat(t, 'ICID ', m, ' TLS success protocol TLSv1.3 cipher TLS_AES_256_GCM_SHA384'), ''),
        t, 'Start MID ', m, ' ICID ', m,
        tm, ' ICID ', m, ' From: <', sender, '>',
        array_to_string([concat(tm, ' ICID ', m, ' RID ', k - 1, ' To: <', one, '>') FOR one, k IN recipients], ''),
        tm, ' Message-ID ''', message_id, '''',
        tm, ' Subject ''', subject, '''',
        tm, ' ready ', size, ' bytes from <', sender, '>',
        tm, ' matched all recipients for per-recipient policy DEFAULT in the ', if(is_outgoing, 'out', 'in'),
        'bound table',
        t, 'ICID ', m, ' close',
        array_to_string([concat(tm, ' URL ', one, ' has reputation 0.0 matched Condition: URL Reputation Rule')
                         FOR one IN urls], ''),
        if(file IS NULL, '', concat(
            t, 'Response received for file reputation query from Cloud. File Name = ''', file, ''', MID = ', m,
            ', Disposition = CLEAN, Malware = None, Analysis Score = 0, sha256 = ', sha256, ', upload_action = 1')),
        tm, ' using engine: CASE spam ', if(class = 'spam', 'positive', 'negative'),
        tm, ' antivirus ', if(class = 'threat', 'positive ''Troj/Agent-A''', 'negative'),
        CASE WHEN was_held THEN tm || ' quarantined to "Policy" (content filter:Review)'
             WHEN origin = mid THEN concat(t, 'ISQ: Tagging MID ', m, ' for quarantine', t, 'ISQ: Quarantined MID ', m)
             WHEN is_retried THEN slow_delivery(start, m, len(recipients) - 1)
             WHEN result = 'delivered' THEN delivery(t, m, recipients)
             WHEN result = 'dropped'
             THEN concat(t, 'Message aborted MID ', m, ' Dropped by ', if(class = 'spam', 'CASE', 'antivirus'))
             ELSE array_to_string([concat(t, 'Bounced: DCID ', m, ' MID ', m, ' to RID ', k,
                                          ' - 5.1.0 - Unknown address error (''550'', [''No such user''])')
                                   FOR k IN range(len(recipients))], '') END,
        if(is_retried, stamp(start + to_hours(72)), t), 'Message finished MID ', m, ' done'))
    FROM (SELECT *, stamp(start) AS t, mid::TEXT AS m, t || 'MID ' || m AS tm, len(recipients) > 1000 AS is_retried
          FROM today)
) TO '$arrivals' (FORMAT csv, HEADER false, QUOTE '', ESCAPE '');

COPY (
    SELECT concat(t[2:], 'MID ', mid, ' released from quarantine "Policy" (manual) t=', datesub('second', start, late),
                  t, 'MID ', mid, ' released from all quarantines', delivery(t, mid, recipients),
                  t, 'Message finished MID ', mid, ' done')
    FROM (SELECT *, TIMESTAMP '$date 23:59:00' AS late, stamp(late) AS t FROM today)
    WHERE was_held AND result = 'delivered'
) TO '$releases' (FORMAT csv, HEADER false, QUOTE '', ESCAPE '');
