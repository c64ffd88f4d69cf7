<?php
if (posted()) {
    session_destroy();
    setcookie(session_name(), '', 1, '/');
}
redirect('/');
